// What the previews of a bridge's form share. The service computes each result, as it does for messages.
import {html, useEffect, useState} from './vendor/preact-htm.js';

const TYPING_PAUSE_MILLIS = 300;

/**
 * The answer to a request that is repeated when the user pauses after changing one of its inputs. A failure becomes a `problem`.
 *
 * @template T
 * @param {() => ?Promise<T>} request returns null while an input is missing
 * @param {unknown[]} inputs
 * @returns {?(Partial<T> & {problem?: ?string})}
 */
export function usePreview(request, inputs) {
  const [result, setResult] = useState(null);
  useEffect(() => {
    let current = true;
    const ask = async () => {
      try {
        const answer = await request();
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
  }, inputs);
  return result;
}

/** @param {{subject: string, sample: string, onInput: (sample: string) => void, children: unknown}} props */
export function Preview({subject, sample, onInput, children}) {
  const edit = (/** @type {InputEvent} */ event) => onInput(/** @type {HTMLInputElement} */ (event.target).value);
  const name = subject.toLowerCase();
  return html`
    <section class="card settings preview">
      <h2>${subject} preview</h2>
      <div class="filters">
        <input type="text" aria-label=${`Sample ${name} at the source`} placeholder=${`Sample ${name}`} autocapitalize="off"
               spellcheck=${false} value=${sample} onInput=${edit} />
      </div>
      <p aria-live="polite">${children}</p>
    </section>`;
}
