import {html, useCallback, useEffect, useState} from './vendor/preact-htm.js';
import {inWords} from './changes.js';
import {keyOf} from './draft.js';
import * as api from './api.js';
import {describeAction} from './audit.js';
import {moment, some} from './format.js';
import {Alert} from './parts.js';
import {ConfirmPlan} from './plan.js';
import {withUnit} from './units.js';

/** What the configuration was before, how it differed, and who changed what. */
export function Versions({config, bridges, orphans, plan: Plan, done}) {
  const {base, readOnly, load} = config;
  const [found, setFound] = useState(null);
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
      ${!found && !failure && html`<p class="muted">Loading …</p>`}
      ${found?.versions.length === 0 && html`<p class="muted">No earlier versions. One is kept each time you save.</p>`}
      ${found?.versions.length > 0 && html`<p class="muted">The active configuration is not listed. Restoring one keeps the active one here.</p>`}
      <ul>
        ${found?.versions.map(({version, until}, index) => html`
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
      ${found?.changes.length === 0 && html`<p class="muted">No changes recorded.</p>`}
      <ul>
        ${found?.changes.slice(0, 100).map(({at, user, from, action}) => html`
          <li key=${at + action}><span class="muted">${moment(at)}</span> <strong>${user}</strong>${' '}
            <span title=${action}>${describeAction(action) ?? html`<code>${action}</code>`}</span>${' '}
            <span class="muted">from ${from}</span></li>`)}
      </ul>
    </section>
    ${planned && html`
      <${ConfirmPlan} plan=${planned.change} preview=${() => api.goBack(planned.version, base.tag, true)} save=${restore} describe=${describe}
                      onClose=${() => setPlanned(null)} />`}`;
}

/** What restoring does to one setting or section. The service reports an absent value as false. */
function Difference({setting, now, then}) {
  const isSection = value => typeof value === 'object' && !Array.isArray(value);
  if (now === then) {
    return 'would get its earlier secret';
  }
  if (isSection(now) || isSection(then)) {
    return isSection(then) ? 'would be added' : 'would be removed';
  }
  const text = value => {
    if (value === false && now !== true && then !== true) {
      return 'not set';
    }
    if (setting === 'listener.rules') {
      return value.map(inWords).join('; ') || 'none';
    }
    const shown = withUnit(setting, value);
    return typeof shown === 'string' ? shown || '(empty)' : JSON.stringify(shown);
  };
  return html`would change from <del>${text(now)}</del> to <ins>${text(then)}</ins>`;
}

function Differences({differences}) {
  return differences.length === 0 ? html`<p class="muted">No differences.</p>` : html`
    <dl class="changes">
      ${differences.map(({key, now, then}) => html`
        <div key=${key}><dt>${keyOf({key})}</dt><dd><${Difference} setting=${keyOf({key})} now=${now} then=${then} /></dd></div>`)}
    </dl>`;
}
