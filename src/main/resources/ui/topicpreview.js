// Shows what the unsaved settings of a bridge make of a sample topic.
import {html, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {Preview, usePreview} from './preview.js';

/**
 * @typedef {{filter_topic?: string | string[], exclude_topic?: string | string[], unbatch?: boolean, strip_prefix?: string,
 *     remote_topic?: string}} Bridge
 */

/**
 * The filters that the sample must pass, as query parameters. Those of a bridge that unpacks batches apply to the batch's topic, and
 * the preview replaces no variable, so such filters are not checked.
 *
 * @param {Bridge} bridge
 */
function filtersOf({filter_topic: filters = [], exclude_topic: exclusions = [], unbatch}) {
  const checkable = !unbatch && !String(filters).includes('${');
  return [
    ...checkable ? [filters].flat().map(filter => ['filter_topic', filter]) : [],
    ...[exclusions].flat().map(filter => ['exclude_topic', filter]),
  ];
}

/**
 * A topic that matches the bridge's first filter.
 *
 * @param {string | string[] | undefined} filters
 */
function sampleOf(filters) {
  // A broker removes the prefix of a queue from the topics that it delivers.
  const filter = ([filters ?? ''].flat()[0] ?? '').replace(/^\$((queue|stream)\/[^/]+|q|exclusive)\/(?=.)/, '');
  return filter.split('/').map((level, index) => level === '+' || level === '#' ? `level${index + 1}` : level).join('/');
}

/** @param {{bridge: Bridge}} props */
export function TopicPreview({bridge}) {
  const [typed, setTyped] = useState(/** @type {?string} */ (null));
  const topic = typed ?? sampleOf(bridge.filter_topic);
  const {strip_prefix: prefix = '', remote_topic: template = ''} = bridge;
  const filters = filtersOf(bridge);
  /** @type {?{remote_topic?: string, problem?: ?string}} */
  const result = usePreview(
    () => topic && template ? api.remoteTopic(topic, template, prefix, filters) : null, [topic, template, prefix, JSON.stringify(filters)]);
  return html`
    <${Preview} subject="Topic" sample=${topic} onInput=${setTyped}>
      ${result?.problem ? html`<span class="problem">Not delivered: ${result.problem}</span>`
        : result && html`Arrives as <code>${result.remote_topic}</code>`}
    <//>`;
}
