// The message groups of a queue that have a backlog.
import {html, useRef} from './vendor/preact-htm.js';
import * as api from './api.js';
import {addressOf} from './concerns.js';
import {count, duration} from './format.js';
import {useLive} from './live.js';
import {Alert} from './parts.js';

/** @typedef {{group: string, messages: number, oldest_age_ms: number, consumers: number}} Group */
/** @typedef {{data: Group[], meta: {hasnext: boolean, cursor?: string}}} Page */

const PAGE = 20;

/** @param {{queue: string}} props */
export function MessageGroups({queue}) {
  const search = useRef('');
  const sort = useRef('name');
  // The cursors of the pages up to the current one.
  const cursors = useRef([]);
  const load = () => {
    const cursor = cursors.current.at(-1);
    return api.messageGroups(queue, {search: search.current, sort: sort.current, limit: PAGE, ...(cursor && {cursor})});
  };
  /** @type {{data: ?Page, error: ?Error, refresh: () => void}} */
  const {data: page, error, refresh} = useLive(load, () => {}, 3_000);
  const turnTo = (/** @type {string[]} */ next) => {
    cursors.current = next;
    refresh();
  };
  const find = (/** @type {{target: HTMLInputElement}} */ event) => {
    search.current = event.target.value.trim();
    turnTo([]);
  };
  const sortBy = (/** @type {{target: HTMLSelectElement}} */ event) => {
    sort.current = event.target.value;
    turnTo([]);
  };
  // A device without a backlog has no row, but it still has a connection and outcomes.
  const open = (/** @type {Event} */ event) => {
    event.preventDefault();
    location.hash = addressOf.group(queue, search.current);
  };
  return html`
    <section class="card settings message-groups">
      <h2>Groups with a backlog</h2>
      <form class="filters" onSubmit=${open}>
        <input type="search" required placeholder="Device or group" aria-label="Find a group" onInput=${find} />
        <button>Open</button>
        <span class="spacer"></span>
        <select aria-label="Order of the groups" onChange=${sortBy}>
          <option value="name">By name</option>
          <option value="backlog">${PAGE} largest backlogs</option>
          <option value="age">${PAGE} oldest backlogs</option>
        </select>
        <button type="button" disabled=${cursors.current.length === 0} onClick=${() => turnTo(cursors.current.slice(0, -1))}>Previous</button>
        <button type="button" disabled=${!page?.meta.hasnext} onClick=${() => turnTo([...cursors.current, page?.meta.cursor])}>Next</button>
      </form>
      ${error && html`<${Alert}>${error.message}<//>`}
      ${page?.data.length === 0 && html`<p class="muted">No matching group has a backlog. Enter a whole name and press Open to see any group.</p>`}
      ${page && page.data.length > 0 && html`
        <table class="compact" aria-label="Groups with a backlog">
          <thead><tr><th>Group</th><th class="amount">Backlog</th><th class="amount">Oldest</th><th class="amount optional">Consumers</th></tr></thead>
          <tbody>${page.data.map(group => html`
            <tr key=${group.group}>
              <td><a href=${addressOf.group(queue, group.group)}><code>${group.group || '(empty)'}</code></a></td>
              <td class="amount">${count(group.messages)}</td>
              <td class="amount">${duration(group.oldest_age_ms)}</td>
              <td class="amount optional">${group.consumers > 0 ? count(group.consumers) : 'not connected'}</td>
            </tr>`)}</tbody>
        </table>`}
    </section>`;
}
