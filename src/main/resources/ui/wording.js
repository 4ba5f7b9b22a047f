// The REST API keeps the status sentences of the EMQX plugin. The page uses the manual's terms.
import {moment} from './format.js';

/**
 * @param {?string} [sentence] a status reason, or a text that contains one
 * @returns {?string | undefined}
 */
export function inPlainTerms(sentence) {
  return sentence && sentence
    .replace('connector slots are disconnected', 'connections are down')
    .replace('Only part of the connector capacity is connected', 'Only some connections are up');
}

/**
 * Shows the UTC times in a sentence of the service in the browser's zone, like all other times.
 *
 * @param {?string} [sentence]
 * @returns {?string | undefined}
 */
export function withLocalTimes(sentence) {
  return sentence && sentence.replace(/(?<=\s)\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d+)?)?Z/g, time => moment(time));
}

/**
 * Names the fields of a form in an error that begins with a query parameter.
 *
 * @param {string} error
 * @param {{topic: string, from: string, to: string}} labels
 */
export function withFieldNames(error, labels) {
  return error.replace(/^from must be before to$/, `from must be earlier than "${labels.to}"`)
    .replace(/^(topic|from|to)(?= )/, parameter => `"${labels[/** @type {keyof labels} */ (parameter)]}"`);
}
