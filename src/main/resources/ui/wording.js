// The REST API keeps the status sentences of the EMQX plugin. The page uses the manual's terms.

/**
 * @param {?string} [sentence] a status reason, or a text that contains one
 * @returns {?string | undefined}
 */
export function inPlainTerms(sentence) {
  return sentence && sentence
    .replace('connector slots are disconnected', 'connections are down')
    .replace('Only part of the connector capacity is connected', 'Only some connections are up');
}
