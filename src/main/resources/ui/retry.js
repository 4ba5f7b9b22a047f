// The next connection attempt of a bridge, and the button that makes it now.
import {html, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {distance, moment} from './format.js';
import {Alert} from './parts.js';

/** The service polls for a request four times a second, and the page needs a moment to show the result. */
const BUSY_MILLIS = 2_000;

/**
 * @param {{names: string[], at?: ?string}} props the bridges, and the time of the first one's next attempt
 */
export function Retry({names, at}) {
  const [busy, setBusy] = useState(false);
  const [failure, setFailure] = useState('');
  const retry = async () => {
    setBusy(true);
    setFailure('');
    try {
      await Promise.all(names.map(name => api.retry(name)));
    } catch (error) {
      setFailure(`Cannot retry: ${error instanceof Error ? error.message : error}`);
    }
    setTimeout(() => setBusy(false), BUSY_MILLIS);
  };
  const waits = !busy && at && Date.parse(at) > Date.now();
  return html`
    <p class="todo retry">
      ${waits ? `Next attempt at ${moment(at, true)} (in ${distance(at)}). ` : 'Connecting … '}
      <button class="change" onClick=${() => busy || retry()}>Retry now</button>
    </p>
    ${failure && html`<${Alert}>${failure}<//>`}`;
}
