// The configuration while it is edited: {bridges: {<name>: {…}}, remotes: {<name>: {…}}}. Everything here is pure; trees are
// never changed in place.

/** What the service shows instead of a secret, and takes as "the present one". */
export const MASK = '******';

/** What the local broker is called where remotes are named. */
export const LOCAL = 'local';

export const LISTENER = 'listener';

/** Remotes first: they are few, and bridges need them. */
export const SECTIONS = {remotes: 'remote', bridges: 'bridge'};

/** What can be set on the items of a section, in the schema's order: [{key: 'queue.sync', group: 'queue', spec, required}]. */
export function fieldsOf(schema, section) {
  if (section === LISTENER) {
    return leaves(schema.properties.queues.properties.listener, '').filter(({key}) => key !== 'users' && key !== 'rules');
  }
  return leaves(section === LOCAL ? schema.properties.local : schema.properties[section].additionalProperties, '');
}

function leaves({properties, required = []}, group) {
  return Object.entries(properties).flatMap(([key, spec]) => {
    if (spec.properties) {
      return leaves(spec, key);
    }
    const isAlias = '$comment' in spec;
    return isAlias ? [] : [{key: group ? `${group}.${key}` : key, group, spec, required: required.includes(key)}];
  });
}

/** What holds where nothing is set, as far as it is known. */
export function defaultOf(spec, name) {
  return spec['x-derived-default'] ?? spec.default ?? spec.examples?.[0].replace('<name>', name) ?? '';
}

export function valueOf(item, key) {
  return key.split('.').reduce((value, part) => value?.[part], item);
}

/** The item with one more value, or without it: undefined. */
export function withValue(item, key, value) {
  const [first, ...rest] = key.split('.');
  const copy = {...item};
  const inner = rest.length === 0 ? value : withValue(item?.[first], rest.join('.'), value);
  if (inner === undefined || (rest.length > 0 && Object.keys(inner).length === 0)) {
    delete copy[first];
  } else {
    copy[first] = inner;
  }
  return copy;
}

export function withItem(tree, section, name, item) {
  return {...tree, [section]: {...tree[section], [name]: item}};
}

export function withoutItem(tree, section, name) {
  const {[name]: gone, ...others} = tree[section];
  return {...tree, [section]: others};
}

/**
 * The bridges of a renamed remote follow it, and a renamed bridge takes its messages with it.
 *
 * @param saved the tree that the service has: others know nothing of names in between
 */
export function renamed(tree, section, from, to, saved) {
  const known = item => {
    const former = from in saved.bridges ? from : item.renamed_from;
    return section === 'bridges' ? withValue(item, 'renamed_from', former === to ? undefined : former) : item;
  };
  const rename = items => Object.fromEntries(Object.entries(items).map(([name, item]) => name === from ? [to, known(item)] : [name, item]));
  const follow = bridges => Object.fromEntries(Object.entries(bridges).map(([name, bridge]) => [name,
    ['source', 'remote'].reduce((item, end) => item?.[end] === from ? {...item, [end]: to} : item, bridge)]));
  const result = {...tree, [section]: rename(tree[section])};
  return section === 'remotes' ? {...result, bridges: follow(tree.bridges)} : result;
}

/** A file says what differs: defaults, which the service fills in when it shows a configuration, are left out. */
export function withoutDefaults(tree, schema) {
  const sections = Object.keys(SECTIONS).map(section => {
    const fields = fieldsOf(schema, section);
    const items = Object.entries(tree[section]).map(([name, item]) => [name, itemWithoutDefaults(item, name, fields)]);
    return [section, Object.fromEntries(items)];
  });
  return Object.fromEntries(sections);
}

export function itemWithoutDefaults(item, name, fields) {
  return fields
    .filter(field => !field.required && !('x-derived-default' in field.spec))
    .filter(({key, spec}) => ['', String(defaultOf(spec, name))].includes(String(valueOf(item, key))))
    .reduce((rest, {key}) => withValue(rest, key, undefined), item);
}

/** What is sent for a draft. The service keeps the file's local section if none is sent, and treats an empty one as none. */
export function submitted({local, listener, ...others}, saved) {
  if (listener !== undefined && JSON.stringify(listener) !== JSON.stringify(saved.listener)) {
    others.listener = listener;
  }
  const isKept = local === undefined || JSON.stringify(local) === JSON.stringify(saved.local);
  return isKept ? others : {...others, local: {server: 'localhost:1883', ...local}};
}

export const isSame = (one, other) => JSON.stringify(one) === JSON.stringify(other);

/**
 * The edits that lead from `saved` to `draft`, applied to `newer`. If both changed a setting, the draft wins. An edit of something
 * that `newer` has removed, or of a list item that it has replaced, could restore revoked access, so it is passed to `overrule` instead.
 */
export function rebased(saved, draft, newer, overrule, path = []) {
  const isSection = value => value !== null && typeof value === 'object' && !Array.isArray(value);
  if (isSame(saved, draft) || isSame(draft, newer)) {
    return newer;
  }
  if (isSame(saved, newer)) {
    return draft;
  }
  if ([saved, draft, newer].some(Array.isArray)) {
    const [before, mine, theirs] = [saved, draft, newer].map(value => [value ?? []].flat());
    if (before.some(item => indexIn(mine, item) < 0 && indexIn(theirs, item) < 0)) {
      overrule({key: path.join('.'), items: mine.filter(item => indexIn(before, item) < 0)});
      return newer;
    }
    return mergedList(before, mine, theirs);
  }
  if (newer === undefined) {
    overrule({key: path.join('.'), items: []});
    return newer;
  }
  if (![saved ?? {}, draft, newer].every(isSection)) {
    return draft;
  }
  const merged = Object.keys({...newer, ...draft}).map(key => [key, rebased(saved?.[key], draft[key], newer[key], overrule, [...path, key])]);
  return Object.fromEntries(merged.filter(([, value]) => value !== undefined));
}

const indexIn = (list, item) => list.findIndex(other => isSame(item, other));

/** The draft's items, without those that the other side has removed, and with those that it has added. */
function mergedList(saved, draft, newer) {
  const result = draft.filter(item => indexIn(saved, item) < 0 || indexIn(newer, item) >= 0);
  const positions = items => items.map(item => indexIn(result, item)).filter(position => position >= 0);
  newer.forEach((item, index) => {
    if (indexIn(saved, item) < 0 && indexIn(result, item) < 0) {
      // The first ACL rule that matches decides, so a deny rule goes as early as its neighbours allow, and any other as late.
      const earliest = Math.max(-1, ...positions(newer.slice(0, index))) + 1;
      const latest = Math.min(result.length, ...positions(newer.slice(index + 1)));
      result.splice(item?.allow === false ? Math.min(earliest, latest) : Math.max(earliest, latest), 0, item);
    }
  });
  return result;
}

/** What a new item starts as. */
export function blank(tree, section) {
  const remotes = Object.keys(tree.remotes);
  return section === 'remotes'
    ? {server: ''}
    : {remote: remotes.length === 1 ? remotes[0] : '', filter_topic: ''};
}

/** [section, name] of what a problem's key stands for; null where it is nothing that has a form. */
export function placeOf(problem) {
  const [section, name] = keyOf(problem).split('.');
  if (section === LISTENER) {
    return [LISTENER, LISTENER];
  }
  return section === LOCAL ? [LOCAL, LOCAL] : section in SECTIONS && name ? [section, name] : null;
}

/** A problem's key as users write it. The API has the listener's settings below `queues`. */
export const keyOf = problem => problem.key.replace(/^queues\.listener\b/, LISTENER);

/** The problems of one item by the field's key; '' for the item itself. */
export function problemsOf(problems, section, name) {
  const path = section === LOCAL || section === LISTENER ? section : `${section}.${name}`;
  return new Map(problems
    .map(problem => ({...problem, key: keyOf(problem)}))
    .filter(({key}) => key === path || key.startsWith(`${path}.`))
    .map(({key, allowed}) => [key.slice(path.length + 1), allowed]));
}
