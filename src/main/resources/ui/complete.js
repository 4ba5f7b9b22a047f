// The proof of delivery: a bridge's claim in words, and the fleet's result for one day.
import {html} from './vendor/preact-htm.js';
import {exact, moment, some, words} from './format.js';
import {Alert, StatusGlyph} from './parts.js';
import {inPlainTerms} from './wording.js';

/**
 * @typedef {{complete_from?: ?string, complete_until?: ?string, complete_reason?: ?string, doubts?: Record<string, string>,
 *     no_claim?: ?string}} Claim
 */
/** @typedef {{name: string, verdict: keyof GLYPHS, extent: string, reason: ?string}} SiteDay */
/**
 * @typedef {{date: string, zone: string, problem: ?string, checked: number, complete: number, doubtful: number,
 *     sites: SiteDay[]}} FleetDay
 */

/** A complete site is listed only for a doubt. */
const GLYPHS = {incomplete: 'error', unknown: 'starting', complete: 'partial'};

/** @type {Record<string, string>} */
const REASONS = {
  new: 'the bridge or its data directory was new',
  dropped: 'messages were dropped',
  expired: 'messages expired',
  deleted: 'messages were deleted or exported',
  dead: 'a message became a dead letter',
  damaged: 'stored messages were damaged',
  settings: 'its settings began to allow a claim',
};

/** @type {Record<string, string>} */
const DOUBTS = {
  session_lost: 'the source broker lost the session',
  session_undrained: 'a former session was not drained',
  source_drops: 'the source broker dropped messages',
  filter_refused: 'the source broker refused a filter',
  refused: 'a message was refused or skipped on arrival',
  qos0: 'messages travelled with QoS 0',
  unheard: 'a message reached no subscriber',
};

/** @param {Claim} claim */
function sentence({complete_from: from, complete_until: until, complete_reason: reason, doubts, no_claim: noClaim}) {
  if (noClaim) {
    return `This bridge cannot prove its deliveries, because ${noClaim}.`;
  }
  if (!from || !until) {
    return 'No period is complete yet.';
  }
  const cause = REASONS[reason ?? ''];
  const start = `${moment(from)}${cause ? ` (when ${cause})` : ''}`;
  const period = Date.parse(from) < Date.parse(until)
    ? `The destination has confirmed every message stored from ${start} until ${moment(until)}`
    : `No period is complete yet since ${start}`;
  const noticed = Object.entries(doubts ?? {}).map(([kind, time]) => `; doubt at ${moment(time)}: ${DOUBTS[kind] ?? words(kind)}`);
  return `${period}${noticed.join('')}.`;
}

/** Shows nothing for a bridge of an earlier release, which a peer may run. @param {{bridge: Claim}} props */
export function BridgeClaim({bridge}) {
  return bridge.no_claim !== undefined && html`<p class="claim muted">${sentence(bridge)}</p>`;
}

/** How far a site's bridge is complete. @param {Claim & {claims: boolean}} bridge */
export function reportedClaim({claims, complete_from: from, complete_until: until}) {
  if (!claims) {
    return 'Makes no claim of completeness';
  }
  return from && until ? `Complete from ${moment(from)} until ${moment(until)}` : 'No period is complete yet';
}

/** @param {{day: FleetDay, showMore: () => void}} props */
export function DayResult({day, showMore}) {
  const listed = day.checked - day.complete + day.doubtful;
  const doubts = day.doubtful > 0 ? `, ${exact(day.doubtful)} of them with a doubt` : '';
  return html`
    ${day.problem && html`<${Alert}><strong>Sites or reports may be missing:</strong> <span>${day.problem}</span><//>`}
    <h2 class="day" aria-live="polite">
      ${day.date} (${day.zone}): ${exact(day.complete)} of ${some(day.checked, 'site')} ${day.checked === 1 ? 'is' : 'are'} complete${doubts}
    </h2>
    ${day.sites.length > 0 && html`
      <div class="card list">
        <div class="row head day" aria-hidden="true"><span>Site</span><span>Complete</span><span>Reason</span></div>
        <ul>${day.sites.map(site => html`<${DayRow} key=${site.name} site=${site} />`)}</ul>
      </div>`}
    ${listed > day.sites.length && html`
      <p class="filters more">
        <span class="muted">${exact(day.sites.length)} of ${some(listed, 'site')} to look at</span>
        <button onClick=${showMore}>Show more</button>
      </p>`}`;
}

/** @param {{site: SiteDay}} props */
function DayRow({site}) {
  return html`
    <li>
      <a class=${`row day day-${site.verdict}`} href=${`#/fleet?${new URLSearchParams({search: site.name})}`}>
        <span class="who">
          <span aria-hidden="true"><${StatusGlyph} status=${GLYPHS[site.verdict]} /></span>
          <span><strong><bdi>${site.name}</bdi></strong></span>
        </span>
        <span><span class="hidden">Complete: </span><b>${site.extent}</b></span>
        <span>${inPlainTerms(site.reason)}</span>
      </a>
    </li>`;
}
