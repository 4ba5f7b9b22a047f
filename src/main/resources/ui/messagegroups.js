// The message groups of a queue that have a backlog.
import {html, useRef} from './vendor/preact-htm.js';
import * as api from './api.js';
import {count, duration} from './format.js';
import {useLive} from './live.js';

/** @typedef {{group: string, messages: number, oldest_age_ms: number, consumers: number}} Group */
/** @typedef {{data: Group[], meta: {hasnext: boolean, cursor?: string}}} Page */

const PAGE = 20;

/** @param {{queue: string}} props */
export function MessageGroups({queue}) {
  const search = useRef('');
  // The cursors of the pages up to the current one.
  const cursors = useRef([]);
  const load = () => {
    const cursor = cursors.current.at(-1);
    return api.messageGroups(queue, {search: search.current, limit: PAGE, ...(cursor && {cursor})});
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
  return html`
    <section class="card settings message-groups">
      <h2>Groups with a backlog</h2>
      <div class="filters">
        <input type="search" placeholder="Search by group" aria-label="Find a group" onInput=${find} />
        <span class="spacer"></span>
        <button disabled=${cursors.current.length === 0} onClick=${() => turnTo(cursors.current.slice(0, -1))}>Previous</button>
        <button disabled=${!page?.meta.hasnext} onClick=${() => turnTo([...cursors.current, page?.meta.cursor])}>Next</button>
      </div>
      ${error && html`<p class="problem" role="alert">${error.message}</p>`}
      ${page?.data.length === 0 && html`<p class="muted">No matching group has a backlog.</p>`}
      ${page && page.data.length > 0 && html`
        <table class="compact" aria-label="Groups with a backlog">
          <thead><tr><th>Group</th><th class="amount">Backlog</th><th class="amount">Oldest</th><th class="amount">Consumers</th></tr></thead>
          <tbody>${page.data.map(group => html`
            <tr key=${group.group}>
              <td><code>${group.group}</code></td>
              <td class="amount">${count(group.messages)}</td>
              <td class="amount">${duration(group.oldest_age_ms)}</td>
              <td class="amount">${group.consumers > 0 ? count(group.consumers) : 'not connected'}</td>
            </tr>`)}</tbody>
        </table>`}
    </section>`;
}
