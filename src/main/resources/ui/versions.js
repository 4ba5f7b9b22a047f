import {html, useCallback, useEffect, useState} from './vendor/preact-htm.js';
import {keyOf} from './draft.js';
import * as api from './api.js';
import {moment, some} from './format.js';
import {Alert} from './parts.js';
import {ConfirmPlan} from './plan.js';

/** What the configuration was before, how it differed, and who changed what. */
export function Versions({config, bridges, orphans, plan: Plan, done}) {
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

  const offer = (version, until) => attempt(async () => {
    const [change, {differences}] = await Promise.all([api.goBack(version, base.tag, true), api.version(version)]);
    setPlanned({version, until, change, differences});
  });
  const restore = async () => {
    await api.goBack(planned.version, base.tag);
    await load();
    setShown(null);
    done(`The configuration from before ${moment(planned.until, true)} is active again.`);
  };
  const describe = change => ({
    title: `Restore the configuration from before ${moment(planned.until, true)}?`, action: 'Restore',
    danger: config.changed
      || ['losses', 'disabled', 'users_added', 'passwords_changed', 'access_gained', 'access_lost'].some(list => change[list]?.length > 0),
    children: html`
      ${config.changed && html`<p class="problem">This discards your unsaved changes.</p>`}
      <${Plan} change=${change} bridges=${bridges} orphans=${orphans} source=${base.source}><${Differences} differences=${planned.differences} /><//>`,
  });

  return html`
    ${failure && html`<${Alert}><strong>Request failed.</strong> <span>${failure}</span><//>`}
    <section class="card settings versions">
      <h2>Earlier configurations</h2>
      ${found.versions.length === 0 && html`<p class="muted">No earlier versions. One is kept each time you save.</p>`}
      ${found.versions.length > 0 && html`<p class="muted">The active configuration is not listed. Restoring one keeps the active one here.</p>`}
      <ul>
        ${found.versions.map(({version, until}, index) => html`
          <li key=${version} data-version=${version}>
            <div class="title">
              <strong>Before the change at ${moment(until, true)}</strong> <span class="muted">${some(index + 1, 'change')} ago</span>
              <span class="spacer"></span>
              <button aria-expanded=${shown?.version === version}
                      onClick=${() => shown?.version === version ? setShown(null) : attempt(async () => setShown(await api.version(version)))}>
                Differences</button>
              ${!readOnly && html`<button onClick=${() => offer(version, until)}>Restore …</button>`}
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
    ${planned && html`
      <${ConfirmPlan} plan=${planned.change} preview=${() => api.goBack(planned.version, base.tag, true)} save=${restore} describe=${describe}
                      onClose=${() => setPlanned(null)} />`}`;
}

function Differences({differences}) {
  const text = value => value === false ? 'no' : value === true ? 'yes' : typeof value === 'string' ? value || '(empty)'
    : typeof value === 'object' && !Array.isArray(value) ? 'present' : JSON.stringify(value);
  return differences.length === 0 ? html`<p class="muted">No differences.</p>` : html`
    <dl class="changes">
      ${differences.map(({key, now, then}) => html`
        <div key=${key}><dt>${keyOf({key})}</dt><dd><ins>${now === then ? 'Another secret' : text(then)}</ins> <span class="muted">would replace</span> <del>${text(now)}</del></dd></div>`)}
    </dl>`;
}
