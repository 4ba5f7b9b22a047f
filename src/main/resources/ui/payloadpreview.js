// Shows what the unsaved arrival settings of a bridge make of a sample payload.
import {html, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {Preview, usePreview} from './preview.js';

/**
 * An object is only skipped for its own field.
 * @param {string} payload
 * @param {string} wrap
 */
function whySkipped(payload, wrap) {
  if (isObject(payload)) {
    return 'it has a field of this name with another type, so choose another name';
  }
  return wrap ? 'it is binary' : 'it is no JSON object, so set arrival_wrap';
}

/** @param {string} text */
function isObject(text) {
  try {
    return JSON.parse(text) !== null && text.trimStart().startsWith('{');
  } catch {
    return false;
  }
}

/** @param {{bridge: {arrival_field?: string, arrival_format?: string, arrival_wrap?: string}}} props */
export function PayloadPreview({bridge: {arrival_field: field = '', arrival_format: format = '', arrival_wrap: wrap = ''}}) {
  const [payload, setPayload] = useState('{"temperature":21.5}');
  /** @type {?{payload?: string, skipped?: boolean, problem?: ?string}} */
  const result = usePreview(() => field && payload ? api.remotePayload(payload, field, format, wrap) : null, [payload, field, format, wrap]);
  const problem = result?.skipped ? `Arrives without the time: ${whySkipped(payload, wrap)}` : result?.problem;
  return field && html`
    <${Preview} subject="Payload" sample=${payload} onInput=${setPayload}>
      ${problem ? html`<span class="problem">${problem}</span>` : result && html`Arrives as <code>${result.payload}</code>`}
    <//>`;
}
