// How devices reach a bridge whose source is the listener.
import {html} from './vendor/preact-htm.js';
import {publishRules} from './access.js';
import * as api from './api.js';
import {count} from './format.js';
import {useLive} from './live.js';

const SHOWN = 5;

/**
 * A running bridge is not healthy if the configuration lets no device publish to it.
 *
 * @param {{name: string, status: string, status_reason?: string, findings: object[]}} bridge
 * @param {string[]} [warnings] of the configuration
 */
export function withDeviceAccess(bridge, warnings = []) {
  const start = `bridges.${bridge.name} receives nothing, because `;
  const warning = ['ok', 'partial'].includes(bridge.status) && warnings.find(text => text.startsWith(start));
  if (!warning) {
    return bridge;
  }
  const title = 'No device can publish';
  const detail = warning.slice(start.length).split(';')[0];
  const advice = 'Add a user and a publish rule under Configuration, Listener';
  return {
    ...bridge,
    status: 'partial',
    status_reason: [`${title}, because ${detail}`, bridge.status_reason].filter(text => text).join('. '),
    findings: [{kind: 'no_device_access', status: 'partial', title, detail, advice}, ...bridge.findings],
  };
}

/** @param {string[]} names */
const listed = names => `${names.slice(0, SHOWN).join(', ') || 'none'}${names.length > SHOWN ? ` and ${count(names.length - SHOWN)} more` : ''}`;

/** @param {{filters: string | string[], settings: import('./access.js').ListenerSettings}} props */
export function DeviceAccess({filters, settings}) {
  /** @type {{data: ?import('./connections.js').Listener}} */
  const {data: listener} = useLive(() => api.listener('', 1), () => {}, 5_000);
  const fields = [
    ['Port', listener && (listener.port ? `${portsOf(listener)}, on ${settings.address ?? 'all interfaces'}` : 'closed')],
    ['Users', listed([
      ...settings.ssl?.verify === 'verify_peer' ? ['clients with a certificate'] : [],
      ...settings.allow_anonymous ? ['anonymous clients'] : [],
      ...Object.keys(settings.users ?? {})])],
    ['Publish rules', listed(publishRules(settings, [filters].flat()).map(({allow, username, topics}) =>
      `${allow ? 'allow' : 'deny'} ${topics.join(' ')}${username ? ` for ${username}` : ''}`))],
  ];
  return html`
    <section class="card settings access" aria-label="Device access">
      <h2>Device access</h2>
      <dl class="fields">${fields.map(([label, value]) => html`<div key=${label}><dt>${label}</dt><dd>${value}</dd></div>`)}</dl>
      <p class="hint"><a href="#/config/listener">Edit users and rules</a> · <a href="#/clients">Connections and refused logins</a></p>
    </section>`;
}

/** @param {import('./connections.js').Listener} listener */
export function portsOf({port, tls_port: tls}) {
  return [port !== tls && port, tls && `${tls} with TLS`].filter(part => part).join(' and ');
}
