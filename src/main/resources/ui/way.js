import {html, useEffect, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {addressOf} from './concerns.js';
import {LOCAL} from './draft.js';

/** How long somebody pauses who has typed it all. */
const PAUSE = 300;

/**
 * Where a topic goes, for who has typed one instead of a name: [{bridge or queue, …}], null where that is not known.
 *
 * @param isName whether it is a part of some name, and so perhaps no topic
 */
export function useWay(text, isName, bridges) {
  const topic = text.trim();
  const asked = topic !== '' && !/[+#]/.test(topic) && (topic.includes('/') || !isName);
  const sources = [...new Set([LOCAL, 'listener', ...bridges.map(bridge => bridge.source ?? LOCAL)])].join('\n');
  const [found, setFound] = useState(null);
  useEffect(() => {
    setFound(null);
    if (!asked) {
      return undefined;
    }
    let current = true;
    const ask = () => Promise.all(sources.split('\n').map(broker => api.route(topic, broker)))
      .then(routes => current && setFound(routes.flat()), () => {});
    const timer = setTimeout(ask, PAUSE);
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, [topic, asked, sources]);
  return found;
}

/** The same in sentences. */
export function Way({topic, routes}) {
  return routes && html`
    <section class="card settings way" role="status">
      <h2>${routes.length === 0 ? `No bridge or queue matches ${topic}` : `${topic} is routed to`}</h2>
      <ul>
        ${routes.map(route => html`<li key=${route.bridge ?? `queue ${route.queue}`}>${route.queue ? html`
          <a href=${addressOf.queue(route.queue)}>${route.queue}</a> <code>$queue/${route.queue}</code>
          <span class="muted"> a message queue</span>` : html`
          <a href=${addressOf.bridge(route.bridge)}>${route.bridge}</a>${' '}
          ${route.excluded_by ? html`<span class="muted">excluded by ${route.excluded_by}</span>` : html`
            <code>${route.remote_topic}</code>
            <span class="muted"> at ${route.remote}${route.source === LOCAL ? '' : `, from ${route.source}`}${route.enable ? '' : ', but it is disabled'}${route.problem ? `, but ${route.problem}` : ''}</span>`}`}
        </li>`)}
      </ul>
    </section>`;
}
