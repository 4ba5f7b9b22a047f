import {useCallback, useEffect, useMemo, useRef, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {LISTENER, LOCAL, SECTIONS, fieldsOf, isSame, itemWithoutDefaults, rebased, submitted, withoutDefaults} from './draft.js';

/** How long somebody pauses before the service is asked what it thinks of the draft. */
const PAUSE = 400;

const NOTHING = {schema: null, base: null, tree: null, problems: [], failure: null, conflict: null, readOnly: null, unfinished: null, overruled: []};

/** The configuration in force without its defaults, and what is to be known to change it. */
export async function read() {
  const [schema, {shown, tag}] = await Promise.all([api.schema(), api.configuration()]);
  const tree = withoutDefaults(shown, schema);
  return {
    local: itemWithoutDefaults(await api.localBroker(), LOCAL, fieldsOf(schema, LOCAL)), listener: shown.queues?.listener ?? {},
    schema, tree, readOnly: shown.read_only ?? null, overridden: shown.overridden ?? {},
    base: {tag, generation: shown.generation, source: shown.source, tree},
  };
}

const hasDraft = ({base, tree, unfinished}) => base !== null && (unfinished !== null || !isSame(tree, base.tree));

/** Keeps a draft, and applies it to the newer configuration. */
function keepingDraft(before, fresh) {
  const overruled = [];
  const tree = rebased(before.base.tree, before.tree, fresh.tree, edit => overruled.push(edit));
  return {...fresh, tree, overruled, unfinished: before.unfinished};
}

/** Takes the active configuration, unless that conflicts with a draft. A restart changes only the tag. */
function following(before, fresh) {
  if (before.base?.tag === fresh.base.tag) {
    return before;
  }
  if (!hasDraft(before)) {
    return fresh;
  }
  return isSame(before.base.tree, fresh.tree) ? keepingDraft(before, fresh)
    : {...before, conflict: `Configuration ${fresh.base.generation} is now active.`};
}

/**
 * The configuration of the service and a draft of another one, kept while the page is open. The service itself judges the
 * draft, as a dry run, whenever somebody stops typing. `unfinished` is input that the draft cannot take yet, such as invalid JSON.
 *
 * @param active the generation and its start, from the overview
 */
export function useConfiguration(open, active) {
  const [state, setState] = useState(NOTHING);
  const {schema, base, tree, unfinished} = state;
  const latest = useRef(tree);
  latest.current = tree;
  const timer = useRef(null);
  const turn = useRef(Promise.resolve());

  /** Takes its turn with the requests, so that it cannot mistake this page's own save for a conflict. */
  const reread = useCallback(next => turn.current = turn.current.then(async () => {
    try {
      const found = await read();
      const tree = {local: found.local, ...found.tree, listener: found.listener};
      setState(before => next(before, {...NOTHING, ...found, tree, base: {...found.base, tree}}));
    } catch (failure) {
      setState(before => ({...before, failure: failure.message}));
    }
  }), []);
  const load = useCallback(() => reread((before, fresh) => fresh), []);

  useEffect(() => {
    if (open) {
      reread(following);
    }
  }, [open, active?.generation, active?.since]);

  const changed = useMemo(() => base !== null && !isSame(tree, base.tree), [base, tree]);

  /** What the request says, one at a time: a dry run after a save would be out of date. Null where the service refuses the draft, which is then on show. */
  const ask = useCallback(async request => {
    const {tag, generation, source} = base;
    clearTimeout(timer.current);
    const show = verdict => {
      if (latest.current === tree) {
        setState(before => ({...before, problems: [], failure: null, ...verdict}));
      }
    };
    try {
      // With the marks of what was shown, the service writes the file in its own format.
      const pending = turn.current.then(() => request({generation, source, ...submitted(tree, base.tree)}, tag));
      turn.current = pending.catch(() => null);
      const answer = await pending;
      show({});
      return answer;
    } catch (refusal) {
      show(refusal.status === 412 ? {conflict: refusal.message}
        : refusal.status === 409 ? {readOnly: refusal.message}
        : refusal.problems?.length > 0 ? {problems: refusal.problems}
        : {failure: refusal.message});
      return null;
    }
  }, [base, tree]);

  // At a slow service, dry runs of outdated drafts would queue up ahead of the current one.
  const preview = useCallback(() => ask((...request) => latest.current === tree ? api.preview(...request) : null), [ask]);
  const save = useCallback(() => {
    const saved = ask(api.replace);
    // Queued at once, ahead of the reread that the new generation causes.
    let change = null;
    turn.current = saved.then(answer => change = answer);
    return reread((before, fresh) => change ? fresh : before).then(() => saved);
  }, [ask]);

  useEffect(() => {
    if (!changed) {
      setState(before => ({...before, problems: []}));
      return undefined;
    }
    timer.current = setTimeout(preview, PAUSE);
    return () => clearTimeout(timer.current);
  }, [changed, preview]);

  useEffect(() => {
    const warn = event => event.preventDefault();
    if (changed || unfinished) {
      addEventListener('beforeunload', warn);
    }
    return () => removeEventListener('beforeunload', warn);
  }, [changed, unfinished]);

  return {
    ...state, changed, load, preview, save,
    edit: useCallback(next => setState(before => ({...before, tree: next})), []),
    discard: useCallback(() => setState(before => ({...before, tree: before.base.tree, unfinished: null, overruled: []})), []),
    rebase: useCallback(() => reread(keepingDraft), []),
    dismissOverruled: useCallback(() => setState(before => ({...before, overruled: []})), []),
    hold: useCallback(input => setState(before => ({...before, unfinished: input})), []),
  };
}

/** The tree of a text. Throws an error that says what is wrong. */
export function parse(text) {
  const tree = JSON.parse(text);
  const isObject = value => value !== null && typeof value === 'object' && !Array.isArray(value);
  for (const section of [LOCAL, LISTENER]) {
    if (tree?.[section] !== undefined && !isObject(tree[section])) {
      throw new Error(`Expected an object "${section}".`);
    }
  }
  const rules = tree?.listener?.rules ?? [];
  if (!Array.isArray(rules) || !rules.every(isObject)) {
    throw new Error('Expected a list "listener.rules" with an object for each rule.');
  }
  for (const section of Object.keys(SECTIONS)) {
    if (!isObject(tree?.[section]) || !Object.values(tree[section]).every(isObject)) {
      throw new Error(`Expected an object "${section}" with an object for each ${SECTIONS[section]}.`);
    }
  }
  return tree;
}
