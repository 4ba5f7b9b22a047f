// The settings that a draft changes, each with its old and new value.
import {html} from './vendor/preact-htm.js';
import {LISTENER, LOCAL, MASK, SECTIONS, defaultOf, fieldsOf} from './draft.js';

/** @typedef {Record<string, any>} Tree */
/** @typedef {{writeOnly?: boolean}} Spec */

/**
 * `{queue: {sync: 'os'}}` becomes `[['queue.sync', 'os']]`. A list is one value.
 *
 * @param {Tree} tree
 * @returns {[string, unknown][]}
 */
function leavesOf(tree, prefix = '') {
  return Object.entries(tree).flatMap(([key, value]) => {
    const isSection = value !== null && typeof value === 'object' && !Array.isArray(value);
    return isSection ? leavesOf(value, `${prefix}${key}.`) : [[prefix + key, value]];
  });
}

/**
 * A setting's schema, and the bridge or remote that has it.
 *
 * @param {Tree} schema
 * @param {string} path
 * @returns {{section: string, name: string, spec?: Spec}}
 */
function locate(schema, path) {
  const [section, ...rest] = path.split('.');
  const name = section in SECTIONS ? rest.shift() ?? '' : '';
  const hasForm = section in SECTIONS || section === LOCAL || section === LISTENER;
  /** @type {{key: string, spec: Spec}[]} */
  const fields = hasForm ? fieldsOf(schema, section) : [];
  return {section, name, spec: fields.find(({key}) => key === rest.join('.'))?.spec};
}

/** @param {import('./access.js').Rule} rule */
export function inWords({allow, publish, username, clientid, topics}) {
  const who = `${username ?? 'every user'}${clientid ? ` as ${clientid}` : ''}`;
  return `${who} ${allow ? 'may' : 'may not'} ${publish ? 'publish to' : 'consume'} ${[topics ?? []].flat().join(', ')}`;
}

/**
 * @param {Tree} schema
 * @param {Tree} tree
 * @param {string} path
 * @param {unknown} value
 * @param {boolean} wasMasked whether the service treats the saved value as a secret
 */
function describe(schema, tree, path, value, wasMasked) {
  const {section, name, spec} = locate(schema, path);
  if (value === undefined) {
    if (!(section in tree)) {
      return 'not shown';
    }
    const exists = name === '' || name in tree[section];
    const fallback = exists && spec ? String(defaultOf(spec, name)) : '';
    return fallback === '' ? 'not set' : `${fallback} (default)`;
  }
  const isPassword = path.endsWith('password') || path.includes(`${LISTENER}.users.`);
  const hasProxyLogin = path.endsWith('proxy') && String(value).includes('@');
  if (wasMasked || isPassword || hasProxyLogin || spec?.writeOnly) {
    return MASK;
  }
  if (path === `${LISTENER}.rules` && Array.isArray(value)) {
    return value.map(inWords).join('; ') || 'none';
  }
  return typeof value === 'string' && value !== '' ? value : JSON.stringify(value);
}

/**
 * @param {{schema: Tree, saved: Tree, draft: Tree, renamed: Record<string, string>}} props `renamed` has the former name of each renamed bridge
 */
export function Changes({schema, saved, draft, renamed}) {
  const newNames = new Map(Object.entries(renamed).map(([name, former]) => [former, name]));
  const bridges = Object.fromEntries(Object.entries(saved.bridges).map(([name, bridge]) => [newNames.get(name) ?? name, bridge]));
  // The service keeps a section that the draft omits.
  const trees = [{...saved, bridges}, {...saved, ...draft}];
  const [before, after] = trees.map(tree => new Map(leavesOf(tree)));
  const paths = [...new Set([...before.keys(), ...after.keys()])]
    .filter(path => JSON.stringify(before.get(path)) !== JSON.stringify(after.get(path)))
    .sort();
  return paths.length > 0 && html`
    <h3>Changed settings</h3>
    <dl class="changes">
      ${paths.map(path => {
        const wasMasked = before.get(path) === MASK;
        return html`
          <div key=${path}>
            <dt>${path}</dt>
            <dd><del>${describe(schema, trees[0], path, before.get(path), wasMasked)}</del> →
              ${' '}<ins>${describe(schema, trees[1], path, after.get(path), wasMasked)}</ins></dd>
          </div>`;
      })}
    </dl>`;
}
