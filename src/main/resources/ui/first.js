import {html, useEffect, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {ofBridge, state} from './concerns.js';
import {read} from './configuration.js';
import {problemsOf, withItem} from './draft.js';
import {Steps, topicFor, useTrial} from './trial.js';
import {Trouble} from './troubles.js';

const START = {
  remote: 'cloud', server: '', username: '', password: '', tls: false,
  bridge: 'to-cloud', filter_topic: '', remote_topic: '${topic}',
};

const NAME = {required: true, pattern: '[A-Za-z0-9_\\-]+'};

/** [field, what it is called, what it means, attributes]. */
const REMOTE = [
  ['server', 'Address', 'The destination broker, such as broker.example.com:1883', {required: true, autofocus: true}],
  ['remote', 'Name', 'A name for this remote: letters, digits, - and _', NAME],
  ['username', 'User name', 'Leave empty for anonymous access'],
  ['password', 'Password', 'Not shown again after saving', {type: 'password', autocomplete: 'new-password'}],
];
const BRIDGE = [
  ['filter_topic', 'Topics', 'Topic filter at the local broker, such as devices/#', {required: true}],
  ['remote_topic', 'Remote topic', '${topic} is the original topic; site-1/${topic} adds a prefix', {required: true}],
  ['bridge', 'Name', 'A name for this bridge', NAME],
];

/** A remote that is there already is the one to begin with. */
function begun({remotes}) {
  const [remote, {server, username = '', ssl}] = Object.entries(remotes)[0] ?? [START.remote, START];
  return {...START, remote, server, username, tls: ssl?.enable === true};
}

/** The configuration with what was typed. */
function filled(tree, {remote, server, username, password, tls, bridge, filter_topic, remote_topic}, withBridge) {
  const before = tree.remotes[remote] ?? {};
  const next = withItem(tree, 'remotes', remote, {
    ...before, server,
    ...username && {username},
    ...password && {password},
    ...tls !== (before.ssl?.enable === true) && {ssl: {verify: 'verify_peer', ...before.ssl, enable: tls}},
  });
  return withBridge ? withItem(next, 'bridges', bridge, {remote, filter_topic, remote_topic}) : next;
}

/** Makes the first remote and the first bridge; then {@link FirstMessage} has a message arrive. */
export function FirstRun() {
  const [config, setConfig] = useState(null);
  const [values, setValues] = useState(START);
  const [refusal, setRefusal] = useState(null);
  useEffect(() => {
    read().then(found => {
      setValues(begun(found.tree));
      setConfig(found);
    }, setRefusal);
  }, []);
  const send = (request, withBridge) => {
    const {base: {generation, source, tag}, tree} = config;
    return request({generation, source, ...filled(tree, values, withBridge)}, tag);
  };
  const [result, run] = useTrial(() => send(tree => api.testRemote(values.remote, tree), false));
  const save = async event => {
    event.preventDefault();
    try {
      await send(api.replace, true);
      location.hash = `#/first/${values.bridge}`;
    } catch (failure) {
      setRefusal(failure);
    }
  };
  if (!config) {
    return html`<p class="loading">${refusal?.message ?? 'Loading the configuration …'}</p>`;
  }
  if (config.readOnly) {
    return html`<${ByHand} why=${config.readOnly} />`;
  }
  const problems = new Map([
    ...problemsOf(refusal?.problems ?? [], 'remotes', values.remote), ...problemsOf(refusal?.problems ?? [], 'bridges', values.bridge)]);
  const fields = list => list.map(([key, label, hint, attributes]) => html`
    <${Input} key=${key} id=${`first-${key}`} label=${label} hint=${hint} attributes=${attributes} value=${values[key]} problem=${problems.get(key)}
              onInput=${event => setValues({...values, [key]: event.target.value})} />`);
  return html`
    <form class="first" onSubmit=${save}>
      <h2>Forward messages to another broker</h2>
      <p class="muted">Matching messages are stored on disk until the remote broker acknowledges them.</p>
      ${refusal && html`<p class="banner bad" role="alert">${refusal.problems?.length > 0
        ? refusal.problems.map(({key, allowed}) => `${key} ${allowed}`).join('; ') : refusal.message}</p>`}
      <fieldset class="card">
        <legend>1. Remote broker</legend>
        <div class="form">
          ${fields(REMOTE)}
        </div>
        <label class="switch">
          <input type="checkbox" checked=${values.tls} onChange=${event => setValues({...values, tls: event.target.checked})} />
          Use TLS and verify the certificate
        </label>
        <button type="button" disabled=${!values.server || result?.running} onClick=${run}>Test connection</button>
        <${Steps} result=${result} />
      </fieldset>
      <fieldset class="card">
        <legend>2. Bridge</legend>
        <div class="form">${fields(BRIDGE)}</div>
      </fieldset>
      <div class="actions"><button class="primary">Create bridge and send a test message</button></div>
    </form>`;
}

function Input({id, label, hint, attributes, value, problem, onInput}) {
  return html`
    <div class=${`field ${problem ? 'bad' : ''}`}>
      <label for=${id}>${label}</label>
      <input type="text" autocomplete="off" autocapitalize="off" spellcheck=${false} ...${attributes} id=${id} value=${value}
             aria-invalid=${Boolean(problem)} aria-describedby=${`${id}-hint`} onInput=${onInput} />
      <p class="hint" id=${`${id}-hint`}>${problem && html`<strong class="problem">${problem}</strong>`}${hint}</p>
    </div>`;
}

/** Where the service cannot write its configuration. */
function ByHand({why}) {
  return html`
    <section class="card empty">
      <h2>No bridges yet</h2>
      <p>${why}. To create bridges here, start the service with a writable configuration file:</p>
      <pre tabindex="0">${`touch bridges.conf
java -jar mqtt-dq.jar --mqtt-dq.config-file=bridges.conf`}</pre>
      <p>You can also edit the file directly. A bridge starts as soon as you save it:</p>
      <pre tabindex="0">${`remotes {
  cloud { server = "broker.example.com:1883" }
}
bridges {
  to-cloud {
    remote = cloud
    filter_topic = "devices/#"
    remote_topic = "\${topic}"
  }
}`}</pre>
    </section>`;
}

/** Sends a message through a new bridge as soon as that is connected. */
export function FirstMessage({name, bridge}) {
  const [result, run] = useTrial(async () => {
    const {bridge: {filter_topic: filters}} = await api.settings(name);
    return api.testBridge(name, topicFor(filters));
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
      <h1 tabindex="-1">${result?.ok ? 'The remote acknowledged the message' : result && !result.running ? 'The message has not been delivered yet' : 'Test message'}</h1>
      ${!result && !concern && html`<p class="muted" role="status">${name} is connecting …</p>`}
      ${concern && html`
        <div class="reason ${concern.tone}" role="status"><${Trouble} concern=${concern} /></div>
        <p class="muted">The test message will be sent once this is fixed.</p>`}
      <${Steps} result=${result} brief />
      <div class="actions">
        ${concern && html`<a class="button" href=${`#/config/remotes/${bridge.remote}`}>Edit remote</a>`}
        ${result && html`<button disabled=${result.running} onClick=${run}>Send another</button>`}
        <a class="button primary" href=${`#/bridges/${name}`}>Go to ${name}</a>
      </div>
    </section>`;
}
