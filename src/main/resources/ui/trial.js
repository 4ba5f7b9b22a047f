import {html, useEffect, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {submitted} from './draft.js';
import {Alert, StatusGlyph} from './parts.js';
import {inPlainTerms} from './wording.js';

const CONNECTING = {name: 'DNS', tcp: 'TCP', tls: 'TLS', mqtt: 'Authentication'};
const STEPS = {...CONNECTING, publish: 'Publish', fallback: 'Fallback server', disk: 'Disk', remote: 'Remote'};

/** Something that is tried step by step: [what came of it, try it, forget it]. */
export function useTrial(ask) {
  const [result, setResult] = useState(null);
  const run = async (...given) => {
    setResult({running: true, steps: []});
    try {
      setResult(await ask(...given));
    } catch (failure) {
      setResult({steps: [], failure: failure.problems?.[0] ? `${failure.problems[0].key} ${failure.problems[0].allowed}` : failure.message});
    }
  };
  return [result, run, () => setResult(null)];
}

/** @param brief whether only to tell of a connection what fails there */
export function Steps({result, brief}) {
  const shown = result?.steps.filter(({step, ok}) => !(brief && ok && step in CONNECTING)) ?? [];
  return html`
    <div role="status">
      ${result?.running && html`<p class="muted">Testing …</p>`}
      ${result?.failure && html`<${Alert}>Cannot run the test: ${result.failure}<//>`}
      ${shown.length > 0 && html`
        <ul class="steps">
          ${shown.map(({step, ok, millis, detail, advice}, index) => html`
            <li key=${index} class=${ok ? 'ok' : 'error'}>
              <${StatusGlyph} status=${ok ? 'ok' : 'error'} />
              <div><strong>${STEPS[step]}</strong> <span class="muted">${millis} ms</span>
                <p>${inPlainTerms(detail)}</p>${advice && html`<p class="todo">${advice}.</p>`}</div>
            </li>`)}
        </ul>`}
    </div>`;
}

/** Tries the connection to a remote as it stands in the form, before anything is saved. */
export function Trial({name, base: {generation, source, tree: saved}, tree}) {
  const [topic, setTopic] = useState('');
  const [result, run, forget] = useTrial(() => api.testRemote(name, {generation, source, ...submitted(tree, saved)}, topic.trim()));
  useEffect(forget, [name]);
  return html`
    <section class="card settings trial change">
      <h2>Connection test</h2>
      <form class="filters" onSubmit=${event => {
        event.preventDefault();
        run();
      }}>
        <input type="text" placeholder="Test topic (optional)" aria-label="Topic to publish a test message to"
               value=${topic} onInput=${event => setTopic(event.target.value)} />
        <button disabled=${result?.running}>Test connection</button>
      </form>
      <${Steps} result=${result} />
    </section>`;
}

/** A topic that a filter, or the first of several, takes. */
export const topicFor = filters => [filters].flat()[0].replaceAll('+', 'verify').replace('#', 'verify');

/** Sends a message through a bridge, and tells where it gets. */
export function SendTest({name, filters}) {
  const [topic, setTopic] = useState(() => topicFor(filters));
  const [result, run] = useTrial(() => api.testBridge(name, topic.trim()));
  return html`
    <details class="card settings trial change">
      <summary><h2>Send a test message</h2> <span class="muted">and trace its delivery</span></summary>
      <form class="filters" onSubmit=${event => {
        event.preventDefault();
        run();
      }}>
        <input type="text" aria-label="Topic of the test message" required value=${topic} onInput=${event => setTopic(event.target.value)} />
        <button disabled=${result?.running}>Send</button>
        <span class="hint">It is published at the source broker, so other subscribers receive it too.</span>
      </form>
      <${Steps} result=${result} brief />
    </details>`;
}
