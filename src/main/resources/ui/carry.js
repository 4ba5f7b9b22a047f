// Carries messages in a file: removes a download from its queue, and imports one.
import {html, useRef, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {inSteps} from './counted.js';
import {count, some} from './format.js';
import {Confirm} from './parts.js';

/** @typedef {import('./actions.js').Act} Act */
/** @typedef {import('./counted.js').Selection} Selection */

const PART_BYTES = 1 << 20;
const LINE_FEED = 10;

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
    ({deleted, skipped}) => `${count(deleted)} removed.${skipped ? ` ${count(skipped)} in flight, and not removed.` : ''}`);
  return html`
    <button class="change" onClick=${start}>Download and remove …</button>
    ${saved && html`
      <${Confirm} open danger title=${`Remove ${some(saved.count, 'downloaded message')}?`} action="Remove" dismiss="Keep"
                  onConfirm=${remove} onClose=${() => setSaved(null)}>
        <p>When the download has finished, choose its file. It becomes the only copy. Later messages stay here.</p>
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
  const reader = (file.name.endsWith('.gz') ? file.stream().pipeThrough(new DecompressionStream('gzip')) : file.stream()).getReader();
  let line = 1;
  /** @type {{firstLine: number, pieces: BlobPart[], bytes: number}} */
  let part = {firstLine: fromLine, pieces: [], bytes: 0};
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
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
 * Has the service check the whole file, and then store it.
 *
 * @param {string} place
 * @param {File} file
 * @param {number} fromLine
 * @param {(progress: {text: string, nextLine?: number}) => void} report may throw, to stop between two parts
 */
async function importFile(place, file, fromLine, report) {
  let messages = 0;
  for await (const {firstLine, body} of parts(file, fromLine)) {
    report({text: `Checking: ${some(messages, 'message')}`});
    messages += (await api.importMessages(place, {first_line: firstLine, dry_run: true}, body)).imported;
  }
  const total = {imported: 0, expired: 0};
  const progress = (/** @type {number} */ nextLine) =>
    report({text: `Importing: ${count(total.imported)} of ${some(messages, 'message')}, next line ${nextLine}`, nextLine});
  for await (const {firstLine, body} of parts(file, fromLine)) {
    progress(firstLine);
    const result = await api.importMessages(place, {first_line: firstLine}, body);
    total.imported += result.imported;
    total.expired += result.expired;
    if (result.next_line) {
      progress(result.next_line);
      throw new Error(`Stopped before messages would be dropped: ${result.problem}`);
    }
  }
  return total;
}

/** @param {{place: string, act: Act}} props */
export function ImportButton({place, act}) {
  // Null while the dialog is closed.
  const [draft, setDraft] = useState(null);
  const running = useRef(null);
  const change = (/** @type {object} */ fields) => setDraft((/** @type {?object} */ before) => before && {...before, ...fields});
  const start = async (/** @type {Event} */ event) => {
    // The dialog shows the progress, and how to continue.
    event.preventDefault();
    if (running.current) {
      return;
    }
    const run = running.current = {closed: false, nextLine: 0};
    try {
      const {imported, expired} = await importFile(place, draft.file, Number(draft.fromLine), ({text, nextLine = 0}) => {
        run.nextLine = nextLine;
        if (run.closed) {
          throw new Error('The import was cancelled');
        }
        change({progress: text, problem: null});
      });
      setDraft(null);
      await act(() => Promise.resolve(), `${count(imported)} imported.${expired ? ` ${count(expired)} expired or too old, and skipped.` : ''}`);
    } catch (failure) {
      const consequence = run.nextLine ? `Import it again from line ${run.nextLine} to continue.` : 'Nothing was imported.';
      const problem = `${/** @type {Error} */ (failure).message.replace(/\.$/, '')}. ${consequence}`;
      change({progress: null, problem, ...run.nextLine && {fromLine: run.nextLine}});
      if (run.closed) {
        await act(() => Promise.reject(new Error(problem)), '');
      }
    }
    running.current = null;
  };
  const close = () => {
    if (running.current) {
      running.current.closed = true;
    }
    setDraft(null);
  };
  return html`
    <button class="change" onClick=${() => setDraft({fromLine: 1})}>Import …</button>
    ${draft && html`
      <${Confirm} open title="Import messages" action="Import" onConfirm=${start} onClose=${close}>
        <p>The messages keep their arrival time, and lose the retain flag. Importing a file twice duplicates them.</p>
        <label class="named">Export file
          <input type="file" required onChange=${(/** @type {{target: HTMLInputElement}} */ {target}) => change({file: target.files?.[0], fromLine: 1})} /></label>
        <label class="named">From line
          <input type="number" required min="1" value=${draft.fromLine}
                 onInput=${(/** @type {{target: HTMLInputElement}} */ {target}) => change({fromLine: target.value})} /></label>
        ${draft.progress && html`<p role="status">${draft.progress}</p>`}
        ${draft.problem && html`<p class="problem" role="alert">${draft.problem}</p>`}
      <//>`}`;
}
