// Describes an entry of the audit log, which the service stores as a request. Everything here is pure.

/**
 * The sentences by method and path. `{name}` is the bridge or queue in the path, `{what}` is the service's note after the
 * request, and any other placeholder is a query parameter.
 *
 * @type {Record<string, string>}
 */
const SENTENCES = {
  'PUT /config': 'changed the configuration {what}',
  'PATCH /config': 'changed the configuration {what}',
  'POST /config/versions/*': 'restored an earlier configuration {what}',
  'POST /remotes/*/test': 'tested the connection to {name}',
  'POST /listener/hash': 'hashed a password for a listener user',
  'DELETE /clients': 'disconnected client {clientid}',
  'DELETE /fleet': 'removed site {name} from the fleet',
  'POST /site/renamed': 'declared that this site was renamed',
  'POST /site/copied': 'declared that this site was copied',
  'DELETE /orphans/*': 'deleted the orphaned queue {name}',
  'POST /bridges/*/pause': 'paused bridge {name}',
  'POST /bridges/*/resume': 'resumed bridge {name}',
  'POST /bridges/*/retry': 'made bridge {name} reconnect',
  'POST /bridges/*/test': 'sent a test message through bridge {name}',
  'POST /bridges/*/verify': 'verified the delivery of bridge {name}',
  'POST /bridges/*/replay': 'started a replay of bridge {name}',
  'DELETE /bridges/*/replay': 'cancelled the replay of bridge {name}',
  'GET /bridges/*/replay/export': 'downloaded delivered messages of bridge {name}',
  'DELETE /bridges/*/replay/messages': 'deleted delivered messages of bridge {name}',
  'DELETE /bridges/*/messages': 'deleted messages of bridge {name}',
  'GET /bridges/*/messages/export': 'downloaded messages of bridge {name}',
  'POST /bridges/*/messages/import': 'imported messages into bridge {name}',
  'POST /bridges/*/messages/resend': 'resent dead letters of bridge {name}',
  'POST /queues': 'created queue {what}',
  'PUT /queues/config': 'changed the options of all queues {what}',
  'PUT /queue/*': 'changed queue {name}',
  'PATCH /queue/*': 'changed queue {name}',
  'DELETE /queue/*': 'deleted queue {name}',
  'POST /queue/*/rename': 'renamed queue {name} to {to}',
  'POST /queue/*/pause': 'paused queue {name}',
  'POST /queue/*/resume': 'resumed queue {name}',
  'POST /queue/*/messages': 'sent a message on {what} to queue {name}',
  'DELETE /queue/*/messages': 'deleted messages of queue {name}',
  'GET /queue/*/messages/export': 'downloaded messages of queue {name}',
  'POST /queue/*/messages/import': 'imported messages into queue {name}',
  'POST /queue/*/messages/resend': 'resent dead letters of queue {name}',
};

const NAMED = /(?<=^\/(?:bridges|queue|orphans|remotes|config\/versions)\/)[^/]+/;

/**
 * @param {string} action such as `POST /queue/jobs/rename?to=tasks`
 * @returns {?string} null for a request that has no sentence
 */
export function describeAction(action) {
  const [method, target = '', ...note] = action.split(' ');
  const [path, query] = target.split('?');
  const sentence = SENTENCES[`${method} ${path.replace(NAMED, '*')}`];
  if (!sentence) {
    return null;
  }
  /** @type {Record<string, string | undefined>} */
  const values = Object.fromEntries(new URLSearchParams(query));
  values.name = path.match(NAMED)?.[0] ?? values.name;
  values.what = note.join(' ');
  const selection = path.includes('/messages') && values.topic && values.topic !== '#' ? ` matching ${values.topic}` : '';
  const exact = values.state === 'dead' ? sentence.replace(' messages of ', ' dead letters of ') : sentence;
  return exact.replace(/\{(\w+)}/g, (placeholder, key) => values[key] ?? '').trim() + selection;
}
