import {html} from './vendor/preact-htm.js';
import {addressOf, byUrgency, facts} from './concerns.js';
import {Retry} from './retry.js';
import {withLocalTimes} from './wording.js';

/** More than can be read at once help nobody; all are in the lists. */
const MOST = 5;
const MOST_NAMES = 6;

/** One sentence for each that needs somebody, worst first, and what to do. */
export function Troubles({concerns, warnings = []}) {
  const shown = byUrgency(concerns, MOST);
  const hidden = shown.slice(MOST).flatMap(concern => concern.names).length;
  const number = concerns.length + warnings.length;
  return number > 0 && html`
    <section class="card troubles" aria-label="Needs attention">
      <h2>${number === 1 ? '1 item needs' : `${number} items need`} attention</h2>
      <ul>
        ${shown.slice(0, MOST).map(concern => html`
          <li key=${concern.place(concern.names[0])} class=${concern.tone}><${Trouble} concern=${concern} linked /></li>`)}
        ${hidden > 0 && html`<li class="muted">and ${hidden} more below</li>`}
        ${warnings.slice(0, MOST).map(warning => html`
          <li key=${warning} class="partial"><p><b>Warning:</b> ${warning}</p></li>`)}
        ${warnings.length > MOST && html`<li class="partial"><a href="#/config">All ${warnings.length} warnings</a></li>`}
      </ul>
    </section>`;
}

/** @param linked whether to lead to its page */
export function Trouble({concern, linked}) {
  const {names, place, what, todo, findings = []} = concern;
  const told = facts(concern);
  const links = linked && html`
    ${names.slice(0, MOST_NAMES).map(name => html`<a key=${name} href=${place(name)}>${place === addressOf.queue && 'queue '}${name}</a> `)}
    ${names.length > MOST_NAMES && html`<span>and ${names.length - MOST_NAMES} more </span>`}`;
  return html`
    ${findings.length === 0 ? html`<p>${links}<b>${withLocalTimes(what)}</b>${told && `: ${told}`}.</p>` : html`
      ${findings.map((finding, index) => html`<${Finding} key=${index} finding=${finding}>${index === 0 && links}<//>`)}
      ${told && html`<p class="facts">${told[0].toUpperCase()}${told.slice(1)}.</p>`}`}
    ${todo && html`<p class="todo">${todo}.</p>`}
    ${concern.reconnecting && html`<${Retry} names=${names} at=${concern.nextAttempt} />`}`;
}

function Finding({finding: {tone, title, since, detail, advice}, children}) {
  return html`
    <div class=${`finding ${tone ?? ''}`}>
      <p>${children}<b>${withLocalTimes(title)}</b>${since && ` ${facts({since})}`}${detail && `: ${withLocalTimes(detail)}`}.</p>
      ${advice && html`<p class="todo">${advice}.</p>`}
    </div>`;
}
