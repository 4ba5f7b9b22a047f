import {html, useEffect, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {ofBridge, state} from './concerns.js';
import {read} from './configuration.js';
import {LISTENER, LOCAL, problemsOf, withItem} from './draft.js';
import {FirstHop} from './firsthop.js';
import {useFocusOnRefusal} from './focus.js';
import {isRecovery} from './orphans.js';
import {Alert, Fixed} from './parts.js';
import {ConfirmPlan} from './plan.js';
import {Steps, topicFor, useTrial} from './trial.js';
import {Trouble} from './troubles.js';
import {withLocalTimes} from './wording.js';

const START = {
  remote: 'cloud', server: '', username: '', password: '', tls: false, plain: false,
  'ssl.cacertfile': '', 'ssl.certfile': '', 'ssl.keyfile': '',
  bridge: 'to-cloud', filter_topic: '', remote_topic: '${topic}',
  local_server: '', local_username: '', local_password: '',
  direct: false, device_username: '', device_password: '', device_address: '127.0.0.1', device_certfile: '', device_keyfile: '',
};

const OUTCOMES = {verified: 'The message has arrived', acknowledged_not_verified: 'Acknowledged, not verified', failed: 'Verification failed'};

const isPause = notice => notice.includes(' starts paused');

const SOURCES = {[LOCAL]: 'local broker', [LISTENER]: 'listener'};
const addressOfBroker = name => name in SOURCES ? `#/config/${name}` : `#/config/remotes/${name}`;

const SOURCE = [
  ['local_server', 'Local address', 'Defaults to localhost:1883'],
  ['local_username', 'Local user name', 'Leave empty for anonymous access'],
  ['local_password', 'Local password', 'Not shown again after saving', {type: 'password', autocomplete: 'new-password'}],
];

const DEVICE = [
  ['device_username', 'Device user name', 'The first device; add the others later under Configuration', {required: true, pattern: '[^\\/+#$]+'}],
  ['device_password', 'Device password', 'Only its hash is saved', {required: true, type: 'password', autocomplete: 'new-password'}],
  ['device_address', 'Listen address', "This machine's address on the devices' network, or 0.0.0.0 in a container; 127.0.0.1 accepts only local programs", {required: true}],
  ['device_certfile', 'Listener certificate', 'Path of a PEM file; without one, passwords are sent in plain text'],
  ['device_keyfile', 'Listener key', 'Path of the unencrypted PEM key of that certificate'],
];

/** Gives each device its own level below a filter such as devices/#. */
const ownTopics = filter => filter.includes('+') ? filter.replace('+', () => '${username}') : filter.replace('#', () => '${username}/#');

/** The listener's settings with the first device and its rule. */
async function withDevice(listener, values) {
  const files = Object.entries({certfile: values.device_certfile.trim(), keyfile: values.device_keyfile.trim()}).filter(([, path]) => path);
  return {
    ...listener, address: values.device_address.trim(),
    ...files.length > 0 && {ssl: {...listener.ssl, ...Object.fromEntries(files)}},
    users: {...listener.users, [values.device_username.trim()]: await api.hash(values.device_password)},
    rules: [...listener.rules ?? [], {allow: true, publish: true, topics: [ownTopics(values.filter_topic)]}],
  };
}

const SETTINGS = {
  local_server: 'local.server', local_username: 'local.username', local_password: 'local.password',
  device_address: 'listener.address', device_certfile: 'listener.ssl.certfile', device_keyfile: 'listener.ssl.keyfile',
};

const NAME = {required: true, pattern: '[A-Za-z0-9_\\-]+'};

/** [field, what it is called, what it means, attributes]. */
const REMOTE = [
  ['server', 'Address', 'The destination broker, such as broker.example.com:1883', {required: true, autofocus: true}],
  ['remote', 'Name', 'A name for this remote: letters, digits, - and _', NAME],
  ['username', 'User name', 'Leave empty for anonymous access'],
  ['password', 'Password', 'Not shown again after saving', {type: 'password', autocomplete: 'new-password'}],
];
const CERTIFICATES = [
  ['ssl.cacertfile', 'CA certificate', 'Path of a PEM file on the machine of this service; leave empty for a public CA'],
  ['ssl.certfile', 'Client certificate', 'Path of a PEM file, if the remote requires one'],
  ['ssl.keyfile', 'Client key', 'Path of the unencrypted PEM key of that certificate'],
];
const BRIDGE = [
  ['filter_topic', 'Topics', 'Topic filter of the messages to forward, such as devices/#', {required: true}],
  ['remote_topic', 'Remote topic', '${topic} is the original topic; site-1/${topic} adds a prefix', {required: true}],
  ['bridge', 'Name', 'A name for this bridge', NAME],
];

/** A remote that is there already is the one to begin with. */
function begun({tree: {remotes}, local}) {
  const [remote, {server, username = '', ssl}] = Object.entries(remotes)[0] ?? [START.remote, START];
  const files = CERTIFICATES.map(([key]) => [key, ssl?.[key.replace('ssl.', '')] ?? '']);
  return {...START, remote, server, username, tls: ssl?.enable === true, ...Object.fromEntries(files),
    local_server: local.server ?? '', local_username: local.username ?? ''};
}

/** The TLS settings with the certificate fields applied; an emptied field removes its setting. */
function withCertificates(ssl, values) {
  const typed = Object.fromEntries(CERTIFICATES.map(([key]) => [key.replace('ssl.', ''), values[key].trim()]));
  return Object.fromEntries(Object.entries({...ssl, ...typed}).filter(([, value]) => value !== ''));
}

/** The configuration with what was typed. */
function filled({tree, local}, {remote, server, username, password, tls, bridge, filter_topic, remote_topic, ...source}) {
  const before = tree.remotes[remote] ?? {};
  const isChosen = source.plain || tls !== (before.ssl?.enable === true);
  const ssl = isChosen ? {...before.ssl, enable: tls} : before.ssl;
  const next = withItem(tree, 'remotes', remote, {
    ...before, server,
    ...username && {username},
    ...password && {password},
    ...ssl && {ssl: tls ? withCertificates(ssl, source) : ssl},
  });
  const edits = ['server', 'username', 'password'].map(key => [key, source[`local_${key}`]]).filter(([key, value]) => value && value !== local[key]);
  if (edits.length > 0 && !source.direct) {
    next.local = {...local, ...Object.fromEntries(edits)};
  }
  return withItem(next, 'bridges', bridge, {
    remote, filter_topic: filter_topic || 'mqtt-dq/test',
    ...remote_topic !== START.remote_topic && {remote_topic},
    ...source.direct && {source: 'listener'},
  });
}

/** The form's values, which outlast a visit to another page. */
let typed = null;

const DRAFT = 'first bridge';

/** A reload keeps the draft too, apart from its passwords. */
function keep(values) {
  typed = values;
  if (values) {
    sessionStorage.setItem(DRAFT, JSON.stringify(values, (key, value) => key.endsWith('password') ? '' : value));
  } else {
    sessionStorage.removeItem(DRAFT);
  }
  return values;
}

/** Makes the first remote and the first bridge; then {@link FirstMessage} has a message arrive. */
export function FirstRun({viewer}) {
  const [config, setConfig] = useState(null);
  const [values, show] = useState(START);
  const setValues = next => show(keep(next));
  const [refusal, setRefusal] = useState(null);
  const [failed, setFailed] = useState(null);
  const form = useFocusOnRefusal(refusal ?? failed);
  useEffect(() => {
    read().then(found => {
      const {address, rules = []} = found.listener;
      // A listener that is in use keeps its interfaces.
      const start = {...begun(found), device_address: address ?? (rules.length > 0 ? '0.0.0.0' : START.device_address)};
      const fixed = Object.keys(SETTINGS).filter(key => SETTINGS[key] in found.overridden).map(key => [key, start[key]]);
      show({...typed ?? JSON.parse(sessionStorage.getItem(DRAFT)) ?? start, ...Object.fromEntries(fixed)});
      setConfig(found);
    }, setRefusal);
  }, []);
  // The form holds only its own settings, so it applies them to the newest configuration.
  const send = async request => {
    const newest = await read();
    const {generation, source, tag} = newest.base;
    return request({generation, source, ...filled(newest, values)}, tag, newest);
  };
  const test = () => send(tree => api.testRemote(values.remote, tree));
  const [result, run] = useTrial(test);
  const [localResult, testLocal] = useTrial(() => send(tree => api.testRemote('local', tree)));
  const [saving, setSaving] = useState(false);
  const [plan, setPlan] = useState(null);
  const submit = request => send(async (tree, tag, {listener}) =>
    request({...tree, ...values.direct && {listener: await withDevice(listener, values)}}, tag));
  const create = async () => {
    const {notices} = await submit(api.replace);
    keep(null);
    // A paused bridge would hold the test message.
    location.hash = `#/${notices.some(isPause) ? 'bridges' : 'first'}/${values.bridge}`;
  };
  const describe = ({losses, notices}) => ({
    dismiss: 'Back', danger: true,
    ...notices.some(isPause) ? {title: `Continue the paused bridge ${values.bridge}?`, action: 'Create it paused'}
      : {title: `Send stored messages to ${values.server}?`, action: 'Create and send them'},
    children: html`
      ${[...notices.filter(isRecovery), ...notices.filter(isPause), ...losses].map(text => html`<p key=${text} class="problem">${withLocalTimes(text)}.</p>`)}
      <p>An earlier bridge was named ${values.bridge}. To start anew and leave its messages on disk, give this bridge another name.</p>`,
  });
  const save = async event => {
    event.preventDefault();
    const untested = event.submitter?.name === 'untested';
    setSaving(true);
    setRefusal(null);
    setFailed(null);
    try {
      const connection = untested ? {ok: true} : await test();
      const change = connection.ok && await submit(api.preview);
      if (!change) {
        setFailed(connection);
      } else if (change.notices.some(isRecovery) || change.notices.some(isPause)) {
        setPlan(change);
      } else {
        await create();
        return;
      }
    } catch (failure) {
      setRefusal(failure);
    }
    setSaving(false);
  };
  if (!config) {
    return refusal ? html`<${Alert}>${refusal.message}<//>` : html`<p class="loading">Loading the configuration …</p>`;
  }
  if (viewer) {
    return html`
      <section class="card empty">
        <h2>No bridges yet</h2>
        <p>This account is read-only. An operator can create the first bridge here.</p>
      </section>`;
  }
  if (config.readOnly) {
    return html`<${ByHand} why=${config.readOnly} />`;
  }
  const problems = new Map([
    ...problemsOf(refusal?.problems ?? [], 'remotes', values.remote), ...problemsOf(refusal?.problems ?? [], 'bridges', values.bridge),
    ...[...problemsOf(refusal?.problems ?? [], LOCAL)].map(([key, problem]) => [`local_${key}`, problem])]);
  const overrideOf = key => config.overridden[SETTINGS[key] ?? `remotes.${values.remote}.${key}`]
    ?? config.overridden[`bridges.${values.bridge}.${key}`];
  const fields = list => list.map(([key, label, hint, attributes]) => html`
    <${Input} key=${key} id=${`first-${key}`} label=${label} hint=${hint} attributes=${attributes} value=${values[key]} problem=${problems.get(key)}
              override=${overrideOf(key)}
              onInput=${event => setValues({...values, [key]: event.target.value})} />`);
  return html`
    <form ref=${form} class="first" onSubmit=${save}>
      <h2>Forward messages to another broker</h2>
      <p class="muted">Matching messages are stored on disk until the remote broker acknowledges them.
        For commands to devices or jobs for workers, <a href="#/queues">create a message queue</a> instead.</p>
      ${refusal && html`<${Alert}>${refusal.problems?.length > 0
        ? refusal.problems.map(({key, allowed}) => `${key} ${allowed}`).join('; ') : refusal.message}<//>`}
      <fieldset class="card">
        <legend>1. Remote broker</legend>
        <div class="form">
          ${fields(REMOTE)}
        </div>
        <label class="switch">
          <input type="checkbox" checked=${values.tls} onChange=${event => setValues({...values, tls: event.target.checked})} />
          Use TLS and verify the certificate
        </label>
        ${!values.tls && values.password && html`
          <label class="switch">
            <input type="checkbox" checked=${values.plain} onChange=${event => setValues({...values, plain: event.target.checked})} />
            Send the credentials in plain text
          </label>`}
        ${values.tls && html`<div class="form">${fields(CERTIFICATES)}</div>`}
        <button type="button" disabled=${!values.server || result?.running} onClick=${run}>Test connection</button>
        <${Steps} result=${result} />
      </fieldset>
      <fieldset class="card">
        <legend>2. Devices publish to</legend>
        ${[[false, 'A broker at this site: for ready-made firmware, QoS 0, and devices that subscribe'],
          [true, 'mqtt-dq directly: for devices that use QoS 1 and resend after a reconnect']].map(([direct, label]) => html`
          <label class="switch source">
            <input type="radio" name="source" checked=${values.direct === direct} onChange=${() => setValues({...values, direct})} /> ${label}
          </label>`)}
        ${values.direct ? html`<div class="form">${fields(DEVICE)}</div>` : html`
          <div class="form">${fields(SOURCE)}</div>
          <button type="button" disabled=${!values.server || localResult?.running} onClick=${testLocal}>Test local connection</button>
          <${Steps} result=${localResult} />`}
      </fieldset>
      <fieldset class="card">
        <legend>3. Bridge</legend>
        <div class="form">${fields(BRIDGE)}</div>
        ${values.direct && values.filter_topic && html`
          <p class="hint">Each device may publish to <code>${ownTopics(values.filter_topic)}</code>, on port ${config.listener.port}.</p>`}
      </fieldset>
      ${failed && html`
        <${Alert}>Nothing was saved, because the connection to the remote failed.<//>
        <${Steps} result=${failed} brief />`}
      <div class="actions">
        <button class="primary" disabled=${saving}>${saving ? 'Connecting …' : 'Create bridge and send a test message'}</button>
        ${failed && html`<button name="untested">Create it anyway</button>`}
      </div>
    </form>
    ${plan && html`<${ConfirmPlan} plan=${plan} preview=${() => submit(api.preview)} save=${create} describe=${describe} onClose=${() => setPlan(null)} />`}`;
}

function Input({id, label, hint, attributes, value, problem, override, onInput}) {
  return html`
    <div class=${`field ${problem ? 'bad' : ''}`}>
      <label for=${id}>${label}</label>
      <input type="text" autocomplete="off" autocapitalize="off" spellcheck=${false} ...${attributes} id=${id} value=${value}
             disabled=${Boolean(override)} aria-invalid=${Boolean(problem)} aria-describedby=${`${id}-hint`} onInput=${onInput} />
      <p class="hint" id=${`${id}-hint`}>${problem && html`<strong class="problem">${problem}</strong>`}${override ? html`<${Fixed} by=${override} />` : hint}</p>
    </div>`;
}

/** Where the service cannot write its configuration. */
function ByHand({why}) {
  return html`
    <section class="card empty">
      <h2>No bridges yet</h2>
      <p>${why}. To create bridges here, give this service a writable configuration file. For a systemd
        service, see "Permissions" in docs/install/systemd-recipes.md; otherwise restart it with <code>--config=FILE</code>.</p>
      <p>You can also edit the file directly. A bridge starts as soon as you save it:</p>
      <pre tabindex="0">${`remotes {
  cloud { server = "broker.example.com:1883" }
}
bridges {
  to-cloud {
    remote = cloud
    filter_topic = "devices/#"
  }
}`}</pre>
    </section>`;
}

/** Sends a message through a new bridge as soon as that is connected. */
export function FirstMessage({name, bridge}) {
  const [result, run] = useTrial(async () => {
    const {bridge: {filter_topic: filters}} = await api.settings(name);
    const traced = await api.testBridge(name, topicFor(filters));
    // An acknowledgement is no proof: an MQTT 3.1.1 broker also acknowledges messages that its ACL discards.
    return traced.ok ? {...traced, ...await api.verifyBridge(name, topicFor(filters))} : traced;
  });
  const now = bridge && state(bridge);
  const ready = now === 'ok';
  useEffect(() => {
    if (ready && !result) {
      run();
    }
  }, [ready]);
  const concern = bridge && !result && ofBridge(bridge);
  return html`
    <section class="card first arrival">
      <h1 tabindex="-1">${result?.ok ? OUTCOMES[result.outcome] : result && !result.running ? 'The message has not been delivered yet' : 'Test message'}</h1>
      ${!result && !concern && html`<p class="muted" role="status">${name} is ${now === 'paused' ? 'paused. Resume it on its page.' : 'connecting …'}</p>`}
      ${concern && html`
        <div class="reason ${concern.tone}" role="status"><${Trouble} concern=${concern} /></div>
        <p class="muted">The test message will be sent once this is fixed.</p>`}
      <${Steps} result=${result} brief />
      ${result?.reason && html`<p class="reason partial" role="status">${result.reason}</p>`}
      <div class="actions">
        ${concern && !bridge.local_connected && html`
          <a class="button" href=${addressOfBroker(bridge.source ?? LOCAL)}>Edit ${SOURCES[bridge.source ?? LOCAL] ?? 'source'}</a>`}
        ${concern && (bridge.local_connected || concern.reconnecting) && html`<a class="button" href=${addressOfBroker(bridge.remote)}>Edit remote</a>`}
        ${result && html`<button disabled=${result.running} onClick=${run}>Send another</button>`}
        <a class="button primary" href=${`#/bridges/${name}`}>Go to ${name}</a>
      </div>
    </section>
    ${result && !result.running && bridge && bridge.source !== LISTENER && html`<div class="first"><${FirstHop} name=${name} open /></div>`}`;
}
