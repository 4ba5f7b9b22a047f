import {html, useCallback, useEffect, useState} from './vendor/preact-htm.js';
import {keyOf} from './draft.js';
import * as api from './api.js';
import {moment} from './format.js';
import {Confirm} from './parts.js';

/** What the configuration was before, how it differed, and who changed what. */
export function Versions({config, bridges, plan: Plan, done}) {
  const {base, readOnly, load} = config;
  const [found, setFound] = useState({versions: [], changes: []});
  const [shown, setShown] = useState(null);
  const [planned, setPlanned] = useState(null);
  const [failure, setFailure] = useState(null);

  const attempt = useCallback(async action => {
    try {
      await action();
      setFailure(null);
    } catch (refusal) {
      setFailure(refusal.problems?.[0] ? `${keyOf(refusal.problems[0])} ${refusal.problems[0].allowed}` : refusal.message);
    }
  }, []);

  useEffect(() => {
    attempt(async () => {
      const [{versions}, {changes}] = await Promise.all([api.versions(), api.audit()]);
      setFound({versions, changes});
    });
  }, [base]);

  const goBack = version => attempt(async () => {
    const change = await api.goBack(version, base.tag);
    await load();
    setShown(null);
    done(`Version ${version} restored as configuration ${change.generation}.`);
  });

  return html`
    ${failure && html`<div class="banner bad" role="alert"><strong>Request failed.</strong> <span>${failure}</span></div>`}
    <section class="card settings versions">
      <h2>Configuration versions</h2>
      ${found.versions.length === 0 && html`<p class="muted">No earlier versions. One is kept each time you save.</p>`}
      <ul>
        ${found.versions.map(({version, until}) => html`
          <li key=${version}>
            <div class="title">
              <strong>Version ${version}</strong> <span class="muted">until ${moment(until)}</span>
              <span class="spacer"></span>
              <button aria-expanded=${shown?.version === version}
                      onClick=${() => shown?.version === version ? setShown(null) : attempt(async () => setShown(await api.version(version)))}>
                Differences</button>
              ${!readOnly && html`
                <button onClick=${() => attempt(async () => setPlanned({version, change: await api.goBack(version, base.tag, true)}))}>
                  Restore …</button>`}
            </div>
            ${shown?.version === version && html`<${Differences} differences=${shown.differences} />`}
          </li>`)}
      </ul>
    </section>
    <section class="card settings versions">
      <h2>Audit log</h2>
      ${found.changes.length === 0 && html`<p class="muted">No changes recorded.</p>`}
      <ul>
        ${found.changes.slice(0, 100).map(({at, user, from, action}) => html`
          <li key=${at + action}><span class="muted">${moment(at)}</span> <strong>${user}</strong> <code>${action}</code>${' '}
            <span class="muted">from ${from}</span></li>`)}
      </ul>
    </section>
    <${Confirm} open=${planned !== null} title=${`Restore version ${planned?.version}?`}
                danger=${config.changed || ['disabled', 'users_added', 'passwords_changed', 'access_gained', 'access_lost'].some(list => planned?.change[list]?.length > 0)}
                action="Restore" onClose=${() => setPlanned(null)} onConfirm=${() => goBack(planned.version)}>
      ${config.changed && html`<p class="problem">This discards your unsaved changes.</p>`}
      ${planned && html`<${Plan} change=${planned.change} bridges=${bridges} source=${base.source} />`}
    <//>`;
}

function Differences({differences}) {
  const text = value => value === false ? 'no' : value === true ? 'yes' : typeof value === 'string' ? value || '(empty)'
    : typeof value === 'object' && !Array.isArray(value) ? 'present' : JSON.stringify(value);
  return differences.length === 0 ? html`<p class="muted">No differences. Secrets are not compared.</p>` : html`
    <dl class="fields">
      ${differences.map(({key, now, then}) => html`
        <div key=${key}><dt>${key}</dt><dd><ins>${text(then)}</ins> <span class="muted">would replace</span> <del>${text(now)}</del></dd></div>`)}
    </dl>`;
}
