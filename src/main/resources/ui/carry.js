// Carries messages in a file: removes a download from its queue, and imports one.
import {html, useEffect, useRef, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {inSteps} from './counted.js';
import {exact, moment, some} from './format.js';
import {Confirm} from './parts.js';

/** @typedef {import('./actions.js').Act} Act */
/** @typedef {import('./counted.js').Selection} Selection */

const PART_BYTES = 1 << 20;
const LINE_FEED = 10;
const GZIP_MAGIC = [0x1f, 0x8b];

/**
 * The browser streams the export to disk, and reports its progress or failure.
 *
 * @param {string} place
 * @param {Selection} selection
 */
export function download(place, selection) {
  const link = document.createElement('a');
  link.href = api.exportUrl(place, selection);
  link.download = '';
  link.click();
}

/**
 * @param {number} counted
 * @param {{deleted: number, skipped?: number}} result
 */
function removalResult(counted, {deleted, skipped = 0}) {
  const gone = Math.max(0, counted - deleted - skipped);
  if (deleted > 0 && skipped + gone === 0) {
    return `${exact(deleted)} removed.`;
  }
  const warning = [
    `${exact(deleted)} removed.`,
    skipped && `${exact(skipped)} in flight, and not removed.`,
    gone && `${exact(gone)} were delivered or dropped meanwhile.`,
    'Importing the file can duplicate those.',
  ].filter(Boolean).join(' ');
  return {warning};
}

/**
 * A page cannot see whether a download was saved, so the user proves it by choosing the file.
 *
 * @param {{place: string, selection: Selection, act: Act}} props
 */
export function RemoveButton({place, selection, act}) {
  // Null while the dialog is closed.
  const [saved, setSaved] = useState(null);
  const start = async () => {
    try {
      const counted = await inSteps(step => api.countMessages(place, {...selection, ...step}));
      const tag = new Date().toISOString().replace(/[-:.]/g, '');
      const exported = {...selection, snapshot: counted.snapshot};
      download(place, {...exported, tag});
      setSaved({exported, tag, count: counted.count});
    } catch (failure) {
      await act(() => Promise.reject(failure), '');
    }
  };
  const check = async (/** @type {{target: HTMLInputElement}} */ {target}) => {
    target.setCustomValidity('The file is being checked.');
    const file = target.files?.[0];
    if (!file?.name.includes(saved.tag)) {
      target.setCustomValidity(`Choose the file whose name contains ${saved.tag}.`);
    } else {
      // A complete export of a snapshot ends with an empty line.
      const complete = /^\n\n?$/.test(await file.slice(-2).text());
      target.setCustomValidity(complete ? '' : 'This file is incomplete. Cancel, and download it again.');
    }
    target.reportValidity();
  };
  const remove = () => act(
    () => inSteps(step => api.deleteMessages(place, {...saved.exported, exported: true, ...step})),
    result => removalResult(saved.count, result));
  return html`
    <button class="change" onClick=${start}>Download and remove …</button>
    ${saved && html`
      <${Confirm} open danger title=${`Remove ${some(saved.count, 'downloaded message')}?`} action="Remove" dismiss="Keep"
                  gone="Nothing was removed: the downloaded messages have left the queue meanwhile. Importing the file can duplicate them."
                  onConfirm=${remove} onClose=${() => setSaved(null)}>
        <p>When the download has finished, choose its file. It becomes the only copy. Later messages stay here.</p>
        <p>Delivery continues unless you pause it. A message that is delivered meanwhile is also in the file.</p>
        <label class="named">Downloaded file <input type="file" required onChange=${check} /></label>
      <//>`}`;
}

/**
 * Splits an export into parts of whole lines, without reading all of it into memory.
 *
 * @param {File} file
 * @param {number} fromLine
 * @returns {AsyncGenerator<{firstLine: number, body: Blob}>}
 */
async function* parts(file, fromLine) {
  const head = new Uint8Array(await file.slice(0, GZIP_MAGIC.length).arrayBuffer());
  const isGzip = GZIP_MAGIC.every((byte, index) => head[index] === byte);
  const reader = (isGzip ? file.stream().pipeThrough(new DecompressionStream('gzip')) : file.stream()).getReader();
  let line = 1;
  /** @type {{firstLine: number, pieces: BlobPart[], bytes: number}} */
  let part = {firstLine: fromLine, pieces: [], bytes: 0};
  const next = () => reader.read().catch(cause => {
    const joined = isGzip ? ': it is damaged, or joins several files, which only the command line reads' : '';
    throw new Error(`Cannot read the file at line ${line}${joined}`, {cause});
  });
  for (let read = await next(); !read.done; read = await next()) {
    for (let start = 0; start < read.value.length;) {
      const feed = read.value.indexOf(LINE_FEED, start);
      const end = feed < 0 ? read.value.length : feed + 1;
      if (line >= fromLine) {
        part.pieces.push(read.value.subarray(start, end));
        part.bytes += end - start;
      }
      start = end;
      line += feed < 0 ? 0 : 1;
      if (feed >= 0 && part.bytes >= PART_BYTES) {
        yield {firstLine: part.firstLine, body: new Blob(part.pieces)};
        part = {firstLine: line, pieces: [], bytes: 0};
      }
    }
  }
  if (line < fromLine) {
    throw new Error(`The file ends before line ${fromLine}`);
  }
  yield {firstLine: part.firstLine, body: new Blob(part.pieces)};
}

/**
 * @typedef {{messages: number, origins: string[], times: string[], expired: number, repeated: number,
 *     warnings: Map<string, {messages: number, text: string}>}} Preview
 * @typedef {{file: File, fromLine: number, id: string}} Source By the ID, the service skips the lines that it has already stored
 */

/**
 * Has the service check the whole file.
 *
 * @param {string} place
 * @param {Source} source
 * @param {(progress: string) => void} report may throw, to stop between two parts
 * @returns {Promise<Preview>}
 */
async function checkFile(place, {file, fromLine, id}, report) {
  /** @type {Preview} */
  const all = {messages: 0, origins: [], times: [], expired: 0, repeated: 0, warnings: new Map()};
  for await (const {firstLine, body} of parts(file, fromLine)) {
    report(`Checking: ${some(all.messages, 'message')}`);
    const {imported, repeated, preview} = await api.importMessages(place, {id, first_line: firstLine, dry_run: true}, body);
    all.messages += imported;
    all.origins = [...new Set([...all.origins, ...preview.origins ?? []])];
    all.times.push(...[preview.oldest, preview.newest].filter(Boolean));
    all.expired += preview.expired ?? 0;
    all.repeated += repeated;
    for (const {kind, messages, text} of preview.warnings) {
      const known = all.warnings.get(kind) ?? {messages: 0, text};
      all.warnings.set(kind, {...known, messages: known.messages + messages});
    }
  }
  if (all.messages + all.repeated === 0) {
    throw new Error('The file has no messages');
  }
  all.times.sort((one, other) => Date.parse(one) - Date.parse(other));
  return all;
}

/**
 * Stores a file that was checked.
 *
 * @param {string} place
 * @param {Source} source
 * @param {(imported: number, nextLine: number) => void} report may throw, to stop between two parts
 */
async function importFile(place, {file, fromLine, id}, report) {
  const total = {imported: 0, expired: 0, outdated: 0};
  for await (const {firstLine, body} of parts(file, fromLine)) {
    report(total.imported, firstLine);
    const result = await api.importMessages(place, {id, first_line: firstLine}, body);
    total.imported += result.imported;
    total.expired += result.expired;
    total.outdated += result.outdated ?? 0;
    if (result.next_line) {
      report(total.imported, result.next_line);
      throw new Error(`Stopped before messages would be dropped: ${result.problem}`);
    }
  }
  return total;
}

/** @param {{imported: number, expired: number, outdated: number}} total */
function importResult({imported, expired, outdated}) {
  const text = [
    `${exact(imported)} imported.`,
    expired && `${exact(expired)} expired or too old, and skipped.`,
    outdated && `${exact(outdated)} skipped, because a newer value is queued.`,
  ].filter(Boolean).join(' ');
  return expired + outdated > 0 ? {warning: text} : text;
}

const sentence = (/** @type {unknown} */ failure) => `${/** @type {Error} */ (failure).message.replace(/\.$/, '')}.`;

/** @param {{preview: Preview}} props */
function ImportPreview({preview: {messages, origins, times, expired, repeated, warnings}}) {
  const period = times.length > 0 ? `, received from ${moment(times[0], true)} to ${moment(times.at(-1), true)}` : '';
  return html`
    <p role="status"><b>${some(messages, 'message')}</b>${origins.length > 0 && ` of ${origins.join(', ')}`}${period}.
      ${expired > 0 && ` ${exact(expired)} expired or too old, and will be skipped.`}
      ${repeated > 0 && ` ${exact(repeated)} more were imported before the interruption, and will be skipped.`}</p>
    ${[...warnings].map(([kind, {messages: number, text}]) => html`<p key=${kind} class="problem">${exact(number)} of them ${text}.</p>`)}`;
}

/** @typedef {{name: string, size: number, line: number, id: string, firstLine: number}} Interruption */

/** Where each interrupted import continues, by its place. It outlasts the dialog, and a reload of the page. */
const interruptions = {
  /** @returns {?Interruption} */
  get: (/** @type {string} */ place) => JSON.parse(sessionStorage.getItem(`import ${place}`) ?? 'null'),
  set: (/** @type {string} */ place, /** @type {Interruption} */ stopped) => sessionStorage.setItem(`import ${place}`, JSON.stringify(stopped)),
  clear: (/** @type {string} */ place) => sessionStorage.removeItem(`import ${place}`),
};

/**
 * @param {string} place
 * @param {?File} file
 * @returns {?Interruption} null unless the import of this file was interrupted
 */
function interruptionOf(place, file) {
  const stopped = interruptions.get(place);
  return stopped && stopped.name === file?.name && stopped.size === file.size ? stopped : null;
}

/** @param {{place: string, act: Act}} props */
export function ImportButton({place, act}) {
  const [open, setOpen] = useState(false);
  const stopped = interruptions.get(place);
  return html`
    <button class="change" onClick=${() => setOpen(true)}>Import …</button>
    ${stopped && !open && html`<span class="scarce" role="status">The import of ${stopped.name} is incomplete. Import it again to continue from line ${stopped.line}.</span>`}
    ${open && html`<${ImportDialog} place=${place} act=${act} onClose=${() => setOpen(false)} />`}`;
}

/** @param {{place: string, act: Act, onClose: () => void}} props */
function ImportDialog({place, act, onClose}) {
  const [source, setSource] = useState({file: null, fromLine: 1});
  const {file, fromLine} = source;
  const [checked, setChecked] = useState(null);
  const [progress, setProgress] = useState(null);
  const [problem, setProblem] = useState(null);
  const [importing, setImporting] = useState(false);
  const closed = useRef(false);
  useEffect(() => () => closed.current = true, []);
  const preview = checked?.source === source ? checked.preview : null;
  const stopped = interruptionOf(place, file);
  // The service forgets an ID when it restarts.
  const duplicates = !importing && stopped && fromLine < stopped.line && preview?.repeated === 0;

  useEffect(() => {
    let current = true;
    const report = (/** @type {string} */ text) => {
      if (!current) {
        throw new Error('The check was replaced');
      }
      setProgress(text);
    };
    if (file && fromLine >= 1) {
      checkFile(place, source, report)
        .then(found => current && setChecked({source, preview: found}),
          failure => current && setProblem(`${sentence(failure)} Nothing was imported.`))
        .then(() => current && setProgress(null));
    }
    return () => current = false;
  }, [source]);

  const edit = (/** @type {?File} */ next, /** @type {number} */ line) => {
    // Under the ID of the interrupted import, the service skips what it has stored. It would also skip the lines before
    // that import's first, so those need a new ID.
    const earlier = interruptionOf(place, next);
    const id = earlier && line >= (earlier.firstLine ?? 1) ? earlier.id : crypto.getRandomValues(new Uint32Array(2)).join('-');
    setProblem(null);
    setSource({file: next, fromLine: line, id});
  };
  const choose = (/** @type {{target: HTMLInputElement}} */ {target}) => {
    const next = target.files?.[0] ?? null;
    edit(next, interruptionOf(place, next)?.line ?? 1);
  };
  const start = async (/** @type {Event} */ event) => {
    // The dialog shows the progress, and how to continue.
    event.preventDefault();
    setImporting(true);
    setProblem(null);
    let line = fromLine;
    const firstLine = stopped && stopped.id === source.id ? stopped.firstLine : fromLine;
    try {
      const total = await importFile(place, source, (imported, nextLine) => {
        line = nextLine;
        interruptions.set(place, {name: file.name, size: file.size, line, id: source.id, firstLine});
        if (closed.current) {
          throw new Error('The import was cancelled');
        }
        setProgress(`Importing: ${exact(imported)} of ${some(preview.messages, 'message')}, next line ${line}`);
      });
      interruptions.clear(place);
      onClose();
      await act(() => Promise.resolve(total), importResult);
    } catch (failure) {
      const text = `${sentence(failure)} Import it again from line ${line} to continue.`;
      if (closed.current) {
        await act(() => Promise.reject(new Error(text)), '');
      } else {
        setProgress(null);
        setProblem(text);
        setSource({...source, fromLine: line});
        setImporting(false);
      }
    }
  };
  return html`
    <${Confirm} open title="Import messages" action="Import" danger=${preview?.warnings.size > 0 || duplicates} ready=${Boolean(preview) && !importing}
                problem=${problem} onConfirm=${start} onClose=${onClose}>
      <p>The messages keep their arrival time, and lose the retain flag. Importing a file twice duplicates them.</p>
      <label class="named">Export file <input type="file" required disabled=${importing} onChange=${choose} /></label>
      <label class="named">From line
        <input type="number" required min="1" disabled=${importing} value=${fromLine || ''}
               onInput=${(/** @type {{target: HTMLInputElement}} */ {target}) => edit(file, Number(target.value))} /></label>
      ${preview && html`<${ImportPreview} preview=${preview} />`}
      ${duplicates && html`<p class="problem">The interrupted import has reached line ${stopped.line}. Starting earlier duplicates its messages.</p>`}
      ${progress && html`<p role="status">${progress}</p>`}
    <//>`;
}
