// Shows what the unsaved settings of a bridge make of a sample topic. The service computes it, as it does for messages.
import {html, useEffect, useState} from './vendor/preact-htm.js';
import * as api from './api.js';

const TYPING_PAUSE_MILLIS = 300;

/**
 * @typedef {{filter_topic?: string | string[], exclude_topic?: string | string[], unbatch?: boolean, strip_prefix?: string,
 *     remote_topic?: string}} Bridge
 */

/**
 * The filters that the sample must pass, as query parameters. Those of a bridge that unpacks batches apply to the batch's topic, and
 * the preview replaces no variable, so such filters are not checked.
 *
 * @param {Bridge} bridge
 */
function filtersOf({filter_topic: filters = [], exclude_topic: exclusions = [], unbatch}) {
  const checkable = !unbatch && !String(filters).includes('${');
  return [
    ...checkable ? [filters].flat().map(filter => ['filter_topic', filter]) : [],
    ...[exclusions].flat().map(filter => ['exclude_topic', filter]),
  ];
}

/**
 * A topic that matches the bridge's first filter.
 *
 * @param {string | string[] | undefined} filters
 */
function sampleOf(filters) {
  // A broker removes the prefix of a queue from the topics that it delivers.
  const filter = ([filters ?? ''].flat()[0] ?? '').replace(/^\$((queue|stream)\/[^/]+|q|exclusive)\/(?=.)/, '');
  return filter.split('/').map((level, index) => level === '+' || level === '#' ? `level${index + 1}` : level).join('/');
}

/** @param {{bridge: Bridge}} props */
export function TopicPreview({bridge}) {
  const [typed, setTyped] = useState(/** @type {?string} */ (null));
  const [result, setResult] = useState(/** @type {?{remote_topic?: string, problem?: ?string}} */ (null));
  const topic = typed ?? sampleOf(bridge.filter_topic);
  const {strip_prefix: prefix = '', remote_topic: template = ''} = bridge;
  const filters = filtersOf(bridge);
  useEffect(() => {
    let current = true;
    const ask = async () => {
      try {
        const answer = topic && template ? await api.remoteTopic(topic, template, prefix, filters) : null;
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
  }, [topic, template, prefix, JSON.stringify(filters)]);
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
