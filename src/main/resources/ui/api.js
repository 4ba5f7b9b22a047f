// The REST API beside this page, wherever both are mounted.

const BASE = location.pathname.includes('/emqx_bridge_mqtt_dq/ui/') ? '../' : '../api/v5/plugin_api/emqx_bridge_mqtt_dq/';

/** An answer that is no success. */
export class Refusal extends Error {
  constructor(status, {message, problems = []}) {
    super(message ?? `The service returned HTTP ${status}`);
    this.status = status;
    /** What is wrong with a configuration: [{key, value, allowed}]. */
    this.problems = problems;
  }
}

/** Queues have a place of their own in the API. */
const QUEUES = '../../';

/** Whether a login was refused: each further question would have the browser ask for a password again. */
let loggedOut = false;

async function answer(method, path, {body, headers} = {}) {
  if (loggedOut) {
    throw new Refusal(401, {message: 'Your credentials are no longer valid.'});
  }
  const response = await fetch(BASE + path, {
    method, body, headers: {Accept: 'application/json', ...headers}, cache: 'no-store',
  }).catch(cause => {
    const doubt = method === 'GET' ? '' : ' The request may have been applied.';
    throw new Error(`Cannot reach the service. Check that it is running, and your connection.${doubt}`, {cause});
  });
  loggedOut = response.status === 401;
  if (!response.ok && response.status !== 304) {
    throw new Refusal(response.status, await response.json().catch(() => ({})));
  }
  return response;
}

async function call(method, path, options) {
  const response = await answer(method, path, options);
  return response.status === 204 ? null : response.json();
}

const at = name => encodeURIComponent(name);
const json = value => ({body: JSON.stringify(value), headers: {'Content-Type': 'application/json'}});

/** While nothing but time has passed, the service answers with nothing. */
let seen = {headers: {}};
export async function overview() {
  const response = await answer('GET', 'bridges', seen);
  const body = await response.text();
  if (response.status !== 304) {
    seen = {headers: {'If-None-Match': response.headers.get('ETag')}, data: JSON.parse(body)};
  }
  return seen.data;
}
export const settings = bridge => call('GET', `bridges/${at(bridge)}/settings`);
/** The last day. */
export const history = {
  bridge: name => call('GET', `bridges/${at(name)}/history`),
  queue: name => call('GET', `${QUEUES}queue/${at(name)}/history`),
};
export const pause = bridge => call('POST', `bridges/${at(bridge)}/pause`);
export const resume = bridge => call('POST', `bridges/${at(bridge)}/resume`);
export const retry = bridge => call('POST', `bridges/${at(bridge)}/retry`);
export const top = (bridge, by) => call('GET', `bridges/${at(bridge)}/top?by=${by}`);
export const tail = (bridge, query) => call('GET', `bridges/${at(bridge)}/tail?${new URLSearchParams(query)}`);
export const replay = {
  status: bridge => call('GET', `bridges/${at(bridge)}/replay`),
  preview: (bridge, range) => call('GET', `bridges/${at(bridge)}/replay/preview?${new URLSearchParams(range)}`),
  start: (bridge, range) => call('POST', `bridges/${at(bridge)}/replay?${new URLSearchParams(range)}`),
  delete: (bridge, range) => call('DELETE', `bridges/${at(bridge)}/replay/messages?${new URLSearchParams(range)}`),
  cancel: bridge => call('DELETE', `bridges/${at(bridge)}/replay`),
  exportUrl: (bridge, range) => `${BASE}bridges/${at(bridge)}/replay/export?${new URLSearchParams(range)}`,
};
export const fleet = query => call('GET', `fleet?${new URLSearchParams(query)}`);
export const fleetDay = query => call('GET', `fleet/complete?${new URLSearchParams(query)}`);
export const removeSite = name => call('DELETE', `fleet?name=${at(name)}`);
export const listener = (search, limit = 100) => call('GET', `listener?${new URLSearchParams({search, limit})}`);
export const hash = async password => (await call('POST', 'listener/hash', json({password}))).hash;
export const countOrphans = bridge => call('GET', `orphans/${at(bridge)}`);
export const purge = bridge => call('DELETE', `orphans/${at(bridge)}`);
/** Where the messages of a bridge or queue are. */
export const messagesOf = {bridge: name => `bridges/${at(name)}/messages`, queue: name => `${QUEUES}queue/${at(name)}/messages`};
export const messages = (place, query) => call('GET', `${place}?${new URLSearchParams(query)}`);
export const countMessages = (place, query) => call('GET', `${place}/count?${new URLSearchParams(query)}`);
export const importMessages = (place, query, body) =>
  call('POST', `${place}/import?${new URLSearchParams(query)}`, {body, headers: {'Content-Type': 'application/x-ndjson'}});
export const exportUrl = (place, query) => `${BASE}${place}/export?${new URLSearchParams(query)}`;
export const resend = (place, which) => call('POST', `${place}/resend?${new URLSearchParams(which)}`);
export const deleteMessages = (place, which) => call('DELETE', `${place}?${new URLSearchParams(which)}`);
/** Which bridges and queues take a topic of a broker. */
export const route = (topic, broker) => call('GET', `route?${new URLSearchParams({topic, broker})}`);
export const remoteTopic = (topic, remote_topic, strip_prefix, filters) =>
  call('GET', `route/preview?${new URLSearchParams([...Object.entries({topic, remote_topic, strip_prefix}), ...filters])}`);
export const remotePayload = (payload, arrival_field, arrival_format, arrival_wrap) =>
  call('GET', `route/preview/payload?${new URLSearchParams({payload, arrival_field, arrival_format, arrival_wrap})}`);
export const verifyFirstHop = (bridge, topic, qos0) =>
  call('POST', `bridges/${at(bridge)}/verify?first_hop=true&qos0=${qos0}&timeout_s=45&topic=${at(topic)}`);
export const diagnosticsUrl = `${BASE}diagnostics`;
export const schema = () => call('GET', 'configuration.schema.json');
/** Of the REST API, in OpenAPI. */
export const description = () => call('GET', 'openapi.json');

/** Every queue, page by page. */
export async function queues() {
  const all = [];
  for (let cursor = null; cursor !== undefined;) {
    const {data, meta} = await call('GET', `${QUEUES}queues?limit=1000${cursor ? `&cursor=${at(cursor)}` : ''}`);
    all.push(...data);
    cursor = meta.hasnext ? meta.cursor : undefined;
  }
  return all;
}
export const consumers = name => call('GET', `${QUEUES}queue/${at(name)}/consumers`);
export const messageGroups = (name, query) => call('GET', `${QUEUES}queue/${at(name)}/groups?${new URLSearchParams(query)}`);
export const messageGroup = (name, group) => call('GET', `${QUEUES}queue/${at(name)}/group?group=${at(group)}`);
export const sendMessage = (name, message) => call('POST', messagesOf.queue(name), json(message));
export const disconnect = (clientid, username) => call('DELETE', `${QUEUES}clients?${new URLSearchParams({clientid, username})}`);
export const createQueue = (queue, takeOver = false) => call('POST', `${QUEUES}queues?take_over=${takeOver}`, json(queue));
export const changeQueue = (name, queue) => call('PATCH', `${QUEUES}queue/${at(name)}`, json(queue));
export const previewQueue = (name, queue) => call('PATCH', `${QUEUES}queue/${at(name)}?dry_run=true`, json(queue));
export const renameQueue = (name, to, takeOver = false) => call('POST', `${QUEUES}queue/${at(name)}/rename?to=${at(to)}&take_over=${takeOver}`);
export const pauseQueue = (name, paused) => call('POST', `${QUEUES}queue/${at(name)}/${paused ? 'pause' : 'resume'}`);
export const deleteQueue = name => call('DELETE', `${QUEUES}queue/${at(name)}`);

/** The configuration as it is shown, and its tag. */
export async function configuration() {
  const response = await answer('GET', 'config');
  const shown = await response.json();
  // A proxy that compresses answers weakens the tag or takes it away.
  const tag = response.headers.get('ETag')?.replace(/^W\//, '') ?? `"${shown.generation}"`;
  return {shown, tag};
}

export const localBroker = () => call('GET', 'config/local');

/** Refused if the configuration or its file is no longer what the tag was given for. */
const put = (query, configuration, tag) => call('PUT', `config${query}`, {
  body: JSON.stringify(configuration),
  headers: {'Content-Type': 'application/json', 'If-Match': tag},
});
export const patchConfiguration = (patch, dryRun) => call('PATCH', `config?dry_run=${dryRun}`, json(patch));
export const versions = () => call('GET', 'config/versions');
export const version = number => call('GET', `config/versions/${number}`);
export const goBack = (number, tag, dryRun = false) =>
  call('POST', `config/versions/${number}?dry_run=${dryRun}`, {headers: {'If-Match': tag}});
export const audit = () => call('GET', 'audit');
/** Sends a message through a bridge. */
export const testBridge = (bridge, topic) => call('POST', `bridges/${at(bridge)}/test?topic=${at(topic)}`);
/** Of a configuration that may not be saved yet. */
export const verifyBridge = (bridge, topic) => call('POST', `bridges/${at(bridge)}/verify?count=1&topic=${at(topic)}`);
export const testRemote = (remote, configuration, topic) =>
  call('POST', `remotes/${at(remote)}/test${topic ? `?topic=${at(topic)}` : ''}`, json(configuration));
/** A section that the UI has not loaded keeps its other settings. The listener is loaded, and merging could not remove a user. */
const merge = configuration => `merge=${!('listener' in configuration)}`;
export const preview = (configuration, tag) => put(`?dry_run=true&${merge(configuration)}`, configuration, tag);
export const replace = (configuration, tag) => put(`?${merge(configuration)}`, configuration, tag);
