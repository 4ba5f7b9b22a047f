// Predicts who may consume a queue, for advice only: the listener's Access class decides. Everything here is pure.

/** @typedef {{allow: boolean, username?: string, clientid?: string, publish?: boolean, topics: string[]}} Rule */
/**
 * @typedef {{address?: string, allow_anonymous?: boolean, ssl?: {verify?: string}, users?: Record<string, string>,
 *     password_file?: string, rules?: Rule[]}} ListenerSettings
 */
/** @typedef {{username: string, clientid: string}} Account An empty user name is anonymous; an empty ID is any. */
/** @typedef {{name: string, former_names?: string[], topic_filter: string, group_levels: number, consumers?: string}} Queue */

const PLACEHOLDERS = /\$\{(?:username|clientid)\}/g;

/** Rules and subscriptions with a former name still mean the queue. @param {{name: string, former_names?: string[]}} queue */
const namesOf = ({name, former_names: former = []}) => [name, ...former];

/**
 * A client that may subscribe to a queue, and the topic that it has to use.
 *
 * @param {ListenerSettings} listener
 * @param {{name: string, topic_filter: string}} queue
 * @returns {(Account & {topic: string}) | undefined}
 */
export function allowedConsumer({users = {}, rules = [], allow_anonymous: anonymous, password_file: file, ssl}, queue) {
  const subscribing = rules.filter(rule => !rule.publish);
  for (const topic of topicsOf(queue)) {
    const filters = subscribing.flatMap(rule => rule.topics);
    const guessed = filters.flatMap(filter => placeholderValues(filter, topic));
    const unlisted = file || ssl?.verify === 'verify_peer' ? [...guessed, ...subscribing.map(rule => rule.username || 'any')] : [];
    const usernames = [...Object.keys(users), ...unlisted, ...anonymous ? [''] : []];
    const matching = subscribing.filter(rule => rule.topics.some(filter => applies(forAnyClient(filter), topic, rule.allow)));
    for (const written of new Set(['', ...matching.map(rule => rule.clientid ?? ''), ...guessed])) {
      const account = usernames.map(username => ({username, clientid: written.replaceAll('${username}', () => username)}))
        .find(one => matching.find(rule => decides(rule, one, topic))?.allow);
      if (account) {
        return {...account, topic};
      }
    }
  }
  return undefined;
}

/** @param {ListenerSettings} listener */
export function hasAccounts({users = {}, password_file: file, ssl}) {
  return Object.keys(users).length > 0 || Boolean(file) || ssl?.verify === 'verify_peer';
}

/** Whether its consumers read all of its messages. @param {Queue} queue */
export const isReadWhole = queue => !queue.group_levels || queue.consumers === 'workers';

/**
 * Whether no client can consume a queue that is meant to be consumed.
 *
 * @param {ListenerSettings} listener
 * @param {Queue} queue
 */
export function isInaccessible(listener, queue) {
  if (queue.consumers === 'devices') {
    const {user, rule} = missingForDevices(listener, queue);
    return user || rule;
  }
  return isReadWhole(queue) && !allowedConsumer(listener, queue);
}

/**
 * What has to be added before any device can read its group. Deny rules are not considered.
 *
 * @param {ListenerSettings} listener
 * @param {Queue} queue
 */
export function missingForDevices(listener, queue) {
  const coversAGroup = (/** @type {string} */ topic) => {
    const allowed = forAnyClient(topic).split('/').slice(2);
    const levels = deviceLevels(queue, '+').map((level, index) => index < queue.group_levels && level === '+' ? allowed[index] : level);
    return namesOf(queue).some(name => applies(forAnyClient(topic), `$queue/${name}/${levels.join('/')}`, true));
  };
  const rules = (listener.rules ?? []).filter(rule => rule.allow && !rule.publish)
    .flatMap(({username, topics}) => [topics ?? []].flat().filter(coversAGroup).map(topic => ({username, topic})));
  const anonymous = listener.allow_anonymous && rules.some(({username, topic}) => !username && !topic.includes('${username}'));
  return {user: !hasAccounts(listener) && !anonymous, rule: rules.length === 0};
}

/**
 * The levels of the queue's filter, with a device's name in place of the group's last wildcard.
 *
 * @param {Queue} queue
 * @param {string} device
 */
export function deviceLevels({topic_filter: filter, group_levels: depth}, device) {
  const levels = filter.split('/');
  while (levels.at(-1) === '#' && levels.length <= depth) {
    levels.splice(-1, 0, '+');
  }
  const own = levels.lastIndexOf('+', depth - 1);
  return levels.map((level, index) => index === own ? device : level);
}

/** The topic of a rule that lets each user read only the device of its name. @param {Queue} queue */
export function ownGroupTopic(queue) {
  return `$queue/${queue.name}/${deviceLevels(queue, '${username}').slice(0, queue.group_levels).join('/')}/#`;
}

/**
 * @param {Rule} rule
 * @param {Account} account
 * @param {string} topic
 */
function decides(rule, account, topic) {
  const filled = (/** @type {string} */ text) =>
    text.replace(PLACEHOLDERS, found => (found === '${username}' ? account.username : account.clientid) || found);
  return (!rule.username || filled(rule.username) === account.username) && (!rule.clientid || filled(rule.clientid) === account.clientid)
    && rule.topics.some(filter => applies(filled(filter), topic, rule.allow));
}

/** @param {string} filter */
const forAnyClient = filter => filter.split('/').map(level => level.match(PLACEHOLDERS) ? '+' : level).join('/');

/**
 * The values with which the placeholders of a filter could match a topic.
 *
 * @param {string} filter
 * @param {string} topic
 */
function placeholderValues(filter, topic) {
  return filter.split('/').flatMap((level, index) => {
    const [prefix, suffix] = level.split(PLACEHOLDERS);
    const asked = topic.split('/')[index] ?? '';
    return suffix === undefined ? [] : [asked.slice(prefix.length, asked.length - suffix.length)];
  });
}

/**
 * The rules for publishing that concern any of these filters.
 *
 * @param {ListenerSettings} listener
 * @param {string[]} filters
 */
export function publishRules({rules = []}, filters) {
  // A common first level lets a leading wildcard match.
  return rules.filter(rule => rule.publish
    && rule.topics.some(topic => filters.some(filter => applies(`$/${forAnyClient(topic)}`, `$/${filter}`, false))));
}

/**
 * Whether a rule lets some client publish a message that the queue stores.
 *
 * @param {ListenerSettings} listener
 * @param {{topic_filter: string}} queue
 */
export function allowsPublishing(listener, {topic_filter: filter}) {
  return publishRules(listener, [filter]).some(rule => rule.allow);
}

/** The subscriptions that consume a queue, the usual one first. @param {{name: string, topic_filter: string}} queue */
export function topicsOf(queue) {
  return namesOf(queue).flatMap(name => name.startsWith('/') ? [`$q${name}`] : [`$queue/${name}`, `$queue/${name}/${queue.topic_filter}`]);
}

/**
 * An allow rule must cover the subscription. A deny rule only needs to overlap it.
 *
 * @param {string} filter
 * @param {string} subscription starts with $, which no wildcard matches
 * @param {boolean} allow
 */
function applies(filter, subscription, allow) {
  const [levels, asked] = [filter.split('/'), subscription.split('/')];
  if (levels[0] !== asked[0]) {
    return false;
  }
  for (let i = 1; i < Math.max(levels.length, asked.length); i++) {
    if (levels[i] === '#' || asked[i] === '#') {
      return levels[i] === '#' || !allow;
    }
    const matches = levels[i] === asked[i] || levels[i] === '+' || (asked[i] === '+' && !allow);
    if (!matches || i >= Math.min(levels.length, asked.length)) {
      return false;
    }
  }
  return true;
}
