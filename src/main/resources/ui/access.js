// Predicts who may consume a queue, for advice only: the listener's Access class decides. Everything here is pure.

/** @typedef {{allow: boolean, username?: string, clientid?: string, publish?: boolean, topics: string[]}} Rule */
/**
 * @typedef {{address?: string, allow_anonymous?: boolean, ssl?: {bundle?: string}, users?: Record<string, string>,
 *     rules?: Rule[]}} ListenerSettings
 */
/** @typedef {{username: string, clientid: string}} Account An empty user name is anonymous; an empty ID is any. */

/**
 * A client that may subscribe to a queue, and the topic that it has to use.
 *
 * @param {ListenerSettings} listener
 * @param {{name: string, topic_filter: string}} queue
 * @returns {(Account & {topic: string}) | undefined}
 */
export function allowedConsumer({users = {}, rules = [], allow_anonymous: anonymous}, queue) {
  const usernames = [...Object.keys(users), ...anonymous ? [''] : []];
  const subscribing = rules.filter(rule => !rule.publish);
  for (const topic of topicsOf(queue)) {
    const matching = subscribing.filter(rule => rule.topics.some(filter => applies(filter, topic, rule.allow)));
    for (const clientid of new Set(['', ...matching.map(rule => rule.clientid ?? '')])) {
      const username = usernames.find(name => matching.find(rule =>
        (rule.username || name) === name && (rule.clientid || clientid) === clientid)?.allow);
      if (username !== undefined) {
        return {username, clientid, topic};
      }
    }
  }
  return undefined;
}

/**
 * Whether a rule lets some client publish a message that the queue stores.
 *
 * @param {ListenerSettings} listener
 * @param {{topic_filter: string}} queue
 */
export function allowsPublishing({rules = []}, {topic_filter: filter}) {
  // A common first level lets a leading wildcard match.
  return rules.some(rule => rule.allow && rule.publish
    && rule.topics.some(topic => applies(`$/${topic}`, `$/${filter}`, false)));
}

/** The subscriptions that consume a queue, the usual one first. @param {{name: string, topic_filter: string}} queue */
export function topicsOf({name, topic_filter: filter}) {
  return name.startsWith('/') ? [`$q${name}`] : [`$queue/${name}`, `$queue/${name}/${filter}`];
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
