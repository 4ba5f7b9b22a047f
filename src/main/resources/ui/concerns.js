// What needs a person, of bridges and message queues alike. Everything here is pure.
import {DEAD_LETTER_REASONS} from './drops.js';
import {distance, moment, percent, rate, some} from './format.js';
import {waiting} from './history.js';

/** Those that need a person come first. */
export const STATES = ['error', 'disconnected', 'partial', 'filling', 'starting', 'paused', 'ok', 'disabled'];

const FINE = ['starting', 'paused', 'ok', 'disabled'];
const DAY = 86_400_000;

/** So much of a limit is nearly all. */
const NEARLY = 90;

export const addressOf = {
  bridge: name => `#/bridges/${encodeURIComponent(name)}`,
  queue: name => `#/queues/${encodeURIComponent(name)}`,
  group: (queue, group) => `#/queues/${encodeURIComponent(queue)}/${encodeURIComponent(group)}`,
};

/** What to call a bridge: one that was just started is not broken, and one that is full within a day is not ok. */
export function state(bridge) {
  const fills = bridge.full_at && new Date(bridge.full_at) - Date.now() < DAY;
  if (bridge.starting || bridge.status !== 'ok') {
    return bridge.starting ? 'starting' : bridge.status;
  }
  return fills ? 'filling' : bridge.paused ? 'paused' : 'ok';
}

/** What is wrong with a bridge, in numbers and sentences; null for nothing. */
export function ofBridge(bridge) {
  const tone = state(bridge);
  if (FINE.includes(tone)) {
    return (tone === 'ok' || tone === 'paused') && bridge.dead_letters > 0 ? {
      names: [bridge.name], place: addressOf.bridge, tone: 'partial', dead: bridge.dead_letters, through: bridge.drained_at,
      what: 'Undelivered messages are kept', todo: bridge.last_dead_letter?.includes(': late: ') || bridge.drop_by_reason?.late > 0
        ? 'Late messages cannot be resent. Publish them again at the source if they are still wanted, and delete the dead letters'
        : 'Fix the cause and resend the dead letters, or delete them',
    } : null;
  }
  const {name, since, full_at: full, full_cause: cause, drained_at: through, losing, dead_letters: dead} = bridge;
  return {
    names: [name], place: addressOf.bridge, tone, since: bridge.findings.length > 0 ? null : since, full, cause, through, dead, waiting: waiting(bridge),
    lost: losing && !bridge.loss_ended && !DEAD_LETTER_REASONS.includes(losing.reason) ? losing.per_minute : 0,
    what: tone !== 'filling' ? bridge.status_reason
      : bridge.paused ? 'The bridge is paused, and its backlog is growing' : 'Messages arrive faster than the remote accepts them',
    findings: bridge.findings.map(finding => ({...finding, tone: finding.lost ? 'error' : finding.status})),
    todo: bridge.findings.length > 0 ? null : bridge.advice,
    nextAttempt: bridge.next_attempt_at,
    reconnecting: Boolean(bridge.next_attempt_at) || bridge.connectors.some(({status}) => status === 'disconnected'),
  };
}

/** The fallback server in use instead of this primary, according to a bridge's warnings; undefined without a failover. */
export function fallbackOf({warnings = []}, primary) {
  const uses = warnings.filter(({kind}) => kind === 'fallback_server').map(({message}) => message.match(/fallback server (\S+) instead of (\S+)/));
  return uses.find(use => use?.[2] === primary)?.[1];
}

/** How much of its limits a queue has used; 0 where it has none. */
export function usedOf({limits, stats}) {
  const share = (used, limit) => typeof limit === 'number' ? percent(used, limit) : 0;
  return Math.max(share(stats.messages, limits.max_message_count), share(stats.bytes, limits.max_message_bytes));
}

/** The same of a message queue. That nobody consumes it is how it may be meant, as long as there is room. */
export function ofQueue(queue) {
  const {name, stats} = queue;
  const used = Math.floor(usedOf(queue));
  const needsNoConsumer = queue.source === '(none)' && queue.topic_filter === '#' || queue.deadLettersOf?.length > 0;
  const alone = stats.subscribers === 0 && stats.messages > 0 && !needsNoConsumer && (!queue.group_levels || queue.consumers === 'workers');
  const serious = stats.findings?.some(({kind, severity}) => severity === 'critical' || kind.startsWith('dropping')) ?? true;
  const common = {names: [name], place: addressOf.queue, waiting: stats.messages, dead: stats.dead_letters};
  return stats.problem ? {...common, tone: queue.paused || !serious ? 'partial' : 'error', what: stats.problem,
    findings: stats.findings?.filter(({severity}) => severity !== 'notice').map(ofQueueFinding)
      .map(finding => finding.kind === 'source' ? {...finding, advice: sourceAdvice(queue) ?? finding.advice} : finding),
    todo: stats.findings ? null : sourceAdvice(queue)}
    : used >= NEARLY ? {...common, tone: 'error',
      what: `${alone ? 'No consumers, and the queue' : 'The queue'} is ${used < 100 ? 'nearly ' : ''}full`,
      share: used,
      todo: `${alone ? `Start a client that subscribes to $queue/${name}` : 'Add consumers'}, or raise the limit before ${queue.when_full === 'wait' ? 'publishers wait' : 'the oldest messages are dropped'}`}
    : hasDeadLetters(queue.deadLetterQueue) ? {...common, tone: 'partial', calm: !queue.inaccessible, waiting: 0,
      what: `Its dead-letter queue ${queue.deadLetterQueue.name} holds undelivered messages`, todo: 'Fix the cause, and resend them there'}
    : queue.inaccessible && !needsNoConsumer ? {...common, tone: 'partial', what: 'No client may consume this queue', calm: stats.messages === 0,
      todo: 'The listener needs a user with an ACL rule for it'}
    : alone ? {...common, tone: 'partial', what: 'No consumers', calm: true}
    : null;
}

export const hasDeadLetters = queue => Boolean(queue?.stats.findings?.some(({kind}) => kind === 'dead_letters'));

function ofQueueFinding({kind, message}) {
  const [, title = message, separator, rest] = message.match(/^(.+?)([:;.]) (.+)$/s) ?? [];
  const capitalized = text => text[0].toUpperCase() + text.slice(1);
  return {kind, title: capitalized(title), ...separator === ':' ? {detail: rest} : {advice: rest && capitalized(rest)}};
}

function sourceAdvice({source, paused, stats}) {
  if (paused || stats.local_connected || source === 'listener') {
    return undefined;
  }
  return (source ?? 'local') === 'local'
    ? 'The queue is not subscribed at the local broker: check local.server. To publish without a broker, set the queue\'s source to listener'
    : `The queue is not subscribed at its source: check remotes.${source}`;
}

const worse = (one, other) => STATES.indexOf(one.tone) - STATES.indexOf(other.tone) || one.names[0].localeCompare(other.names[0], 'en', {numeric: true});

/** The worst first. Where they are many, those that have the same reason are one. */
export function byUrgency(concerns, most) {
  if (concerns.length <= most) {
    return [...concerns].sort(worse);
  }
  const groups = new Map();
  for (const concern of concerns) {
    const key = [concern.what, ...(concern.findings ?? []).map(({kind}) => kind)].join('\n');
    const before = groups.get(key);
    groups.set(key, before ? together(before, concern) : concern);
  }
  return [...groups.values()].sort(worse);
}

function together(one, other) {
  const earliest = (...times) => times.filter(time => time).sort()[0];
  const least = key => earliest(one[key], other[key]);
  const findings = one.findings?.map((finding, index) => ({...finding, since: earliest(finding.since, other.findings[index].since)}));
  const sum = key => (one[key] ?? 0) + (other[key] ?? 0);
  return {...one, names: [...one.names, ...other.names], findings, since: least('since'), full: least('full'),
    cause: least('full') === one.full ? one.cause : other.cause, through: null,
    nextAttempt: least('nextAttempt'), waiting: sum('waiting'), dead: sum('dead'), lost: sum('lost')};
}

/** "since 08:00 (2 h 1 m), 2,616 messages wait" */
export function facts({since, waiting: queued, dead, lost, full, cause, through, share}) {
  return [
    since && `since ${moment(since)} (${distance(since)})`,
    queued > 0 && `${some(queued, 'message')} queued`,
    share && `${share} % of its limit`,
    dead > 0 && some(dead, 'dead letter'),
    lost > 0 && `${rate(lost)} lost per minute`,
    full && `${cause ? `${cause} ` : ''}full at ${moment(full)} (in ${distance(full)})`,
    through && `drained at ${moment(through)} (in ${distance(through)})`,
  ].filter(fact => fact).join(', ');
}
