// Tests how many messages a bridge's source broker keeps while this service is down.
import {html, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {count} from './format.js';
import {Alert, StatusGlyph} from './parts.js';
import {useTrial} from './trial.js';

/** @typedef {{qos: number, sent: number, kept: number}} Kept */
/** @typedef {{running?: boolean, failure?: string, outcome?: string, reason?: ?string, first_hop?: Kept[]}} Result */

/** @type {Record<string, string>} */
const OUTCOMES = {verified: 'The broker kept every message.', acknowledged_not_verified: 'Not verified.', failed: 'The test failed.'};

/** @param {{name: string, open?: boolean}} props */
export function FirstHop({name, open}) {
  const [topic, setTopic] = useState('mqtt-dq/verify');
  const [skipsQos0, setSkipsQos0] = useState(false);
  const [result, run] = useTrial(() => api.verifyFirstHop(name, topic.trim(), !skipsQos0));
  const submit = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    run();
  };
  const edit = (/** @type {{target: HTMLInputElement}} */ event) => setTopic(event.target.value);
  const toggle = (/** @type {{target: HTMLInputElement}} */ event) => setSkipsQos0(event.target.checked);
  return html`
    <details class="card settings trial change" open=${open}>
      <summary><h2>Test the source broker</h2> <span class="muted">it must keep new messages while mqtt-dq restarts</span></summary>
      <form class="filters" onSubmit=${submit}>
        <input type="text" aria-label="Topic prefix for the broker test" required value=${topic} onInput=${edit} />
        <label class="option"><input type="checkbox" checked=${skipsQos0} onChange=${toggle} /> Test without QoS 0</label>
        <button disabled=${result?.running}>Test broker</button>
        <span class="hint">This publishes ${skipsQos0 ? '2,500' : '2,600'} messages below the topic. Choose one without other subscribers.</span>
      </form>
      <div role="status">${result && html`<${Outcome} result=${result} />`}</div>
    </details>`;
}

/** @param {{result: Result}} props */
function Outcome({result}) {
  if (result.running) {
    return html`<p class="muted">Testing …</p>`;
  }
  if (!result.outcome) {
    return html`<${Alert}>Cannot run the test: ${result.failure}<//>`;
  }
  return html`
    <ul class="steps">
      ${result.first_hop?.map(({qos, sent, kept}) => {
        const status = kept === sent ? 'ok' : 'error';
        return html`
          <li key=${qos} class=${status}>
            <${StatusGlyph} status=${status} />
            <div><strong>QoS ${qos}</strong><p>${count(kept)} of ${count(sent)} messages kept</p></div>
          </li>`;
      })}
    </ul>
    <p class=${result.outcome === 'failed' ? 'reason error' : 'muted'}>${OUTCOMES[result.outcome]} ${result.reason}</p>`;
}
