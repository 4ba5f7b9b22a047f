// Confirms a change that can affect stored messages, with a forecast that is still true when it is saved.
import {html, useState} from './vendor/preact-htm.js';
import {Confirm} from './parts.js';

/** @typedef {{losses?: string[]}} Forecast */

/** A loss is an estimate. */
const TOLERANCE = 1.1;

/** Messages may keep arriving, and a user who was told so must be able to save. */
const LATER_TOLERANCE = 2;

const withoutNumbers = (/** @type {string} */ loss) => loss.replace(/\d+/g, '');
const sizeOf = (/** @type {string} */ loss) => Number(loss.match(/ about (\d+) of /)?.[1] ?? 0);

/**
 * Whether a forecast has a loss that the user was not shown, or one that has grown by more than this factor.
 *
 * @param {Forecast} shown
 * @param {Forecast} now
 * @param {number} tolerance
 */
function isWorse({losses: shown = []}, {losses: now = []}, tolerance) {
  return now.some(loss => !shown.some(known => withoutNumbers(known) === withoutNumbers(loss) && sizeOf(loss) <= sizeOf(known) * tolerance));
}

/**
 * Repeats the dry run when the user confirms, and asks again if the loss has grown.
 *
 * @template {Forecast} T
 * @param {{plan: ?T, preview: () => Promise<?T>, save: () => Promise<unknown>, onClose: () => void,
 *     describe: (plan: T | Forecast) => {title: string, action: string, danger: boolean, children: unknown}}} props `plan` is null while it
 *     loads, and `preview` yields null if the page shows a refusal itself
 */
export function ConfirmPlan({plan: first, preview, save, describe, onClose}) {
  const [grown, setGrown] = useState(null);
  const plan = grown?.from === first ? grown.plan : first ?? {};
  const [problem, setProblem] = useState(null);
  const [busy, setBusy] = useState(false);
  const confirm = async (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const dialog = /** @type {HTMLElement} */ (event.target).closest('dialog');
    setBusy(true);
    setProblem(null);
    try {
      const now = await preview();
      if (now && isWorse(plan, now, plan === first ? TOLERANCE : LATER_TOLERANCE)) {
        setGrown({from: first, plan: now});
        setProblem('Nothing was saved yet: more messages are affected than was shown. Check the list, and confirm again.');
      } else if (dialog?.isConnected && dialog.open) {
        if (now) {
          await save();
        }
        dialog.close();
        onClose();
      }
    } catch (failure) {
      setProblem(/** @type {Error} */ (failure).message);
    }
    setBusy(false);
  };
  const {children, ...dialog} = describe(plan);
  return html`<${Confirm} open ...${dialog} ready=${!busy && first !== null} problem=${problem} onConfirm=${confirm} onClose=${onClose}>${children}<//>`;
}
