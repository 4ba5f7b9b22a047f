// Shows what the unsaved settings of a bridge make of a sample topic. The service computes it, as it does for messages.
import {html, useEffect, useState} from './vendor/preact-htm.js';
import * as api from './api.js';

const TYPING_PAUSE_MILLIS = 300;

/**
 * A topic that matches the bridge's first filter.
 *
 * @param {string | string[] | undefined} filters
 */
function sampleOf(filters) {
  const filter = [filters ?? ''].flat()[0] ?? '';
  return filter.split('/').map((level, index) => level === '+' || level === '#' ? `level${index + 1}` : level).join('/');
}

/**
 * @param {{bridge: {filter_topic?: string | string[], strip_prefix?: string, remote_topic?: string}}} props
 */
export function TopicPreview({bridge}) {
  const [typed, setTyped] = useState(/** @type {?string} */ (null));
  const [result, setResult] = useState(/** @type {?{remote_topic?: string, problem?: ?string}} */ (null));
  const topic = typed ?? sampleOf(bridge.filter_topic);
  const {strip_prefix: prefix = '', remote_topic: template = ''} = bridge;
  useEffect(() => {
    let current = true;
    const ask = async () => {
      try {
        const answer = topic && template ? await api.remoteTopic(topic, template, prefix) : null;
        current && setResult(answer);
      } catch (error) {
        current && setResult({problem: error instanceof Error ? error.message : String(error)});
      }
    };
    const timer = setTimeout(ask, TYPING_PAUSE_MILLIS);
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, [topic, template, prefix]);
  const edit = (/** @type {InputEvent} */ event) => setTyped(/** @type {HTMLInputElement} */ (event.target).value);
  return html`
    <section class="card settings preview">
      <h2>Topic preview</h2>
      <div class="filters">
        <input type="text" aria-label="Sample topic at the source" placeholder="Sample topic" autocapitalize="off" spellcheck=${false}
               value=${topic} onInput=${edit} />
      </div>
      <p aria-live="polite">${result?.problem ? html`<span class="problem">Not delivered: ${result.problem}</span>`
        : result && html`Arrives as <code>${result.remote_topic}</code>`}</p>
    </section>`;
}
