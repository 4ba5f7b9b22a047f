// The steps from a queue without consumers to a working subscription.
import {html} from './vendor/preact-htm.js';
import {allowedConsumer, allowsPublishing, deviceLevels, hasAccounts, missingForDevices, ownGroupTopic, topicsOf} from './access.js';
import * as api from './api.js';
import {useLive} from './live.js';

/** @typedef {import('./access.js').ListenerSettings} ListenerSettings */

const NEW_USER = 'worker';

/** @param {string} word */
const shellQuoted = word => /^[\w.:-]+$/.test(word) ? word : `'${word.replaceAll('\'', '\'\\\'\'')}'`;

/**
 * @param {{queue: {name: string, topic_filter: string, source?: string}, settings: ListenerSettings,
 *     source: string}} props
 */
export function ConsumerGuide({queue, settings, source}) {
  /** @type {{data: ?import('./connections.js').Listener}} */
  const {data: listener} = useLive(() => api.listener(''), () => {}, 2_000);
  if (!listener) {
    return null;
  }
  const allowed = allowedConsumer(settings, queue);
  // Any other user may be a device's, which must not read the whole queue.
  const users = Object.keys(settings.users ?? {});
  const lacksAccounts = !hasAccounts(settings) && !settings.allow_anonymous;
  const needsUser = lacksAccounts || (!allowed && users.length > 0 && !users.includes(NEW_USER));
  const consumer = allowed ?? {username: needsUser || users.length > 0 || settings.password_file ? NEW_USER : '', clientid: '', topic: topicsOf(queue)[0]};
  const needsRule = !allowed && !(needsUser && allowedConsumer({...settings, users: {[NEW_USER]: ''}}, queue));
  const rules = needsRule ? [rule(consumer.username, consumer.topic, false)] : [];
  if (queue.source === 'listener' && !allowsPublishing(settings, queue)) {
    rules.push(rule(consumer.username, queue.topic_filter, true));
  }
  return html`
    <section class="card settings guide" aria-label="Connect a consumer">
      <h2>Connect a consumer</h2>
      <ol>
        ${needsUser && html`
          <li>Hash a password.<pre>echo 'PASSWORD' | mqtt-dq hash</pre></li>
          <li>Add a user with that hash to <code>${source}</code>. These lines are HOCON, and need no restart.
            <pre>listener.users.${NEW_USER} = "HASH"</pre></li>`}
        ${rules.length > 0 && html`<${RuleStep} rules=${rules} settings=${settings} source=${source} />`}
        ${listener.port ? html`
          <li>Subscribe at mqtt-dq's listener, on port ${listener.tls_port ?? listener.port}. This removes the messages that it prints.
            <pre>${command(consumer, settings, listener)}</pre></li>` : html`
          <li>The listener is closed: ${listener.problem ?? 'check listener.enabled'}.</li>`}
      </ol>
      ${queue.source === 'listener' && html`<p>Publishers connect to the same port.</p>`}
      <p class="muted">If nothing arrives, <a href="#/clients">Clients</a> shows subscriptions and refusals. Users and rules also have a <a href="#/config/listener">form</a>.</p>
    </section>`;
}

/**
 * Devices may all be asleep, so the steps are folded once the queue has delivered a message.
 *
 * @param {{queue: import('./access.js').Queue & {stats: {delivered: number}}, settings: ListenerSettings,
 *     source: string, readOnly: boolean}} props
 */
export function DeviceGuide({queue, settings, source, readOnly}) {
  /** @type {{data: ?import('./connections.js').Listener}} */
  const {data: listener} = useLive(() => api.listener('', 1), () => {}, 5_000);
  if (!listener) {
    return null;
  }
  const missing = missingForDevices(settings, queue);
  const filter = deviceLevels(queue, 'DEVICE').map((level, index) => level === '+' && index < queue.group_levels ? 'LEVEL' : level).join('/');
  // The device's own client ID would also end its session.
  const needsClientId = /clientid/.test(JSON.stringify(settings.rules ?? []));
  const device = {username: missing.user || hasAccounts(settings) ? 'DEVICE' : '', clientid: needsClientId ? 'DEVICE' : '', topic: filter};
  const place = readOnly ? html`<code>${source}</code>` : html`the <a href="#/config/listener">listener's form</a>`;
  return html`
    <details class="card settings guide" aria-label="Connect a device" open=${missing.user || missing.rule || queue.stats.delivered === 0}>
      <summary><h2>Connect a device</h2></summary>
      <ol>
        ${missing.user && html`<li>Add a user for each device in ${place}. Its name is the <code>DEVICE</code> in <code>${filter}</code>.</li>`}
        ${missing.rule && html`
          <li>Add this ACL rule in ${place}. It lets each device read only its own commands.
            <pre>${rule('', ownGroupTopic(queue), false)}</pre></li>`}
        ${listener.port ? html`
          <li>Connect the device to port ${listener.tls_port ?? listener.port}. This command acts as that device, and consumes its commands.
            <pre>${command(device, settings, listener)}</pre></li>` : html`
          <li>The listener is closed: ${listener.problem ?? 'check listener.enabled'}.</li>`}
        <li>Enter the device's name below, and press Open. Its page sends commands, and shows refused logins and subscriptions.</li>
      </ol>
      <p class="muted">A device that also publishes on this connection needs a publish rule for its own topics.</p>
    </details>`;
}

/**
 * @param {string} username
 * @param {string} topic
 * @param {boolean} publish
 */
function rule(username, topic, publish) {
  const user = username && `username = ${JSON.stringify(username)}, `;
  return `{ allow = true, ${user}${publish ? 'publish = true, ' : ''}topics = [${JSON.stringify(topic)}] }`;
}

/** @param {{rules: string[], settings: ListenerSettings, source: string}} props */
function RuleStep({rules, settings, source}) {
  const several = rules.length > 1;
  const text = rules.join(',\n  ');
  return settings.rules?.length
    ? html`<li>Put ${several ? 'these rules' : 'this rule'} first in <code>listener.rules</code>, in <code>${source}</code>.<pre>${text}</pre></li>`
    : html`<li>Add ${several ? 'these ACL rules' : 'an ACL rule'} to <code>${source}</code>.<pre>listener.rules = [${text}]</pre></li>`;
}

/**
 * @param {{username: string, clientid: string, topic: string}} consumer
 * @param {ListenerSettings} settings
 * @param {import('./connections.js').Listener} listener
 */
function command({username, clientid, topic}, {address, ssl}, {port, tls_port: tls}) {
  const host = address && !/^[0.:]+$/.test(address) ? address : location.hostname.replace(/[[\]]/g, '');
  return [
    `mosquitto_sub -h ${shellQuoted(host)} -p ${tls ?? port}`,
    tls && '--cafile CA_FILE',
    tls && ssl?.verify === 'verify_peer' ? '--cert CERT_FILE --key KEY_FILE' : username && `-u ${shellQuoted(username)} -P 'PASSWORD'`,
    clientid && `-i ${shellQuoted(clientid)}`,
    `-q 1 -v -t ${shellQuoted(topic)}`,
  ].filter(part => part).join(' ');
}
