// Keeps the failure of one view from stopping the others, and marks figures that are no longer updated.
import {html, useEffect, useErrorBoundary} from './vendor/preact-htm.js';
import {moment} from './format.js';
import {Alert} from './parts.js';

/**
 * Replaces its children with an alert if they throw. Without it, Preact would stop rendering the whole page, which would
 * keep its last figures.
 *
 * @param {{visit?: number, children: unknown}} props a new visit shows the children again
 */
export function Boundary({visit, children}) {
  const [failure, retry] = useErrorBoundary((/** @type {unknown} */ error) => reportError(error));
  useEffect(() => {
    if (failure) {
      retry();
    }
  }, [visit]);
  if (!failure) {
    return children;
  }
  return html`
    <${Alert}>
      <strong>This part of the page has failed.</strong> <span>${failure.message}</span>
      <button onClick=${retry}>Try again</button>
    <//>`;
}

/** @param {{subject: string, live: {error: ?Error, answered: ?Date}}} props `live` is a result of `useLive` */
export function Stale({subject, live: {error, answered}}) {
  return error && answered && html`
    <${Alert}><strong>${subject} are out of date.</strong> <span>Last response at ${moment(answered, true)}. ${error.message}</span><//>`;
}
