// The REST API as openapi.json describes it. What only reads can be tried from here.
import {html, render, useEffect, useState} from './vendor/preact-htm.js';
import {description} from './api.js';
import {Alert, Logo, ThemeButton} from './parts.js';

const METHODS = ['get', 'post', 'put', 'patch', 'delete'];

/** Where this service begins, whatever is in front of it. */
const ROOT = new URL(location.pathname.includes('/emqx_bridge_mqtt_dq/ui/') ? '../../../../..' : '..', location).href.replace(/\/$/, '');

const text = value => typeof value === 'string' ? value : JSON.stringify(value, null, 2);

/** What stands between backticks is code. */
const prose = said => (said ?? '').split('`').map((part, index) => index % 2 ? html`<code>${part}</code>` : part);

/** Looks things up in the description. */
class Api {
  constructor(root) {
    this.root = root;
  }

  /** What a reference means. */
  of(node) {
    return node?.$ref ? node.$ref.slice(2).split('/').reduce((place, key) => place[key], this.root) : node ?? {};
  }

  /** The example of a schema, or else one made of those of its parts. */
  example(reference) {
    const schema = this.of(reference);
    const given = schema.examples?.[0] ?? schema.const ?? schema.enum?.[0];
    if (given !== undefined) {
      return given;
    }
    if (schema.anyOf) {
      return this.example(schema.anyOf[0]);
    }
    switch ([schema.type].flat()[0]) {
      case 'object': return Object.fromEntries(Object.entries(schema.properties ?? {}).map(([key, value]) => [key, this.example(value)]));
      case 'array': return [this.example(schema.items)];
      case 'integer': case 'number': return schema.minimum ?? 0;
      case 'boolean': return false;
      default: return '';
    }
  }

  /** The fields below a schema that have something to say: [path, description]. */
  fields(reference, path = '') {
    const schema = this.of(reference);
    const items = schema.type === 'array' ? this.fields(schema.items, `${path}[]`) : [];
    const parts = Object.entries(schema.properties ?? {}).flatMap(([key, value]) => {
      const place = path ? `${path}.${key}` : key;
      const said = this.of(value).description;
      return [...(said ? [[place, said]] : []), ...this.fields(value, place)];
    });
    return [...items, ...parts];
  }
}

function Content({api, content}) {
  const [type, media] = Object.entries(content)[0];
  const fields = api.fields(media.schema);
  return html`
    <pre tabindex="0" aria-label=${type}>${text(media.example ?? api.example(media.schema))}</pre>
    ${fields.length > 0 && html`
      <details><summary>Fields</summary>
        <dl>${fields.map(([path, said]) => html`<dt key=${path}><code>${path}</code></dt><dd>${prose(said)}</dd>`)}</dl>
      </details>`}`;
}

function Operation({api, method, path, base, operation}) {
  const parameters = (operation.parameters ?? []).map(one => api.of(one)).filter(one => one.in !== 'header');
  const [values, setValues] = useState(() => Object.fromEntries(parameters.filter(one => one.required).map(one => [one.name, String(one.example)])));
  const [answer, setAnswer] = useState(null);
  const query = parameters.filter(one => one.in === 'query' && values[one.name])
    .map(one => `${one.name}=${encodeURIComponent(values[one.name])}`).join('&');
  const url = `${ROOT}${base}${path.replace(/\{(\w+)}/g, (all, name) => encodeURIComponent(values[name] ?? ''))}${query && `?${query}`}`;
  const body = Object.entries(operation.requestBody?.content ?? {})[0];
  const sent = body && JSON.stringify(body[1].example ?? api.example(body[1].schema)).replaceAll("'", "'\\''");

  const ask = async event => {
    event.preventDefault();
    try {
      const response = await fetch(url, {cache: 'no-store'});
      const said = await response.text();
      setAnswer(`${response.status}\n${response.headers.get('Content-Type')?.includes('json') ? text(JSON.parse(said)) : said}`);
    } catch (failure) {
      setAnswer(failure.message);
    }
  };

  return html`
    <div class="operation">
      <p>${prose(operation.description)}</p>
      <form class="ask" onSubmit=${ask}>
        ${parameters.map(one => html`
          <label key=${one.name} title=${one.description}>${one.name}${one.required ? '' : ' (optional)'}
            <input value=${values[one.name] ?? ''} placeholder=${one.required ? '' : one.example} required=${one.required}
                   onInput=${event => setValues({...values, [one.name]: event.target.value})} />
          </label>`)}
        ${method === 'get' && html`<button class="primary">Send request</button>`}
      </form>
      ${parameters.length > 0 && html`<dl>${parameters.map(one => html`<dt key=${one.name}><code>${one.name}</code></dt><dd>${prose(one.description)}</dd>`)}</dl>`}
      <pre tabindex="0" aria-label="Command">curl -u ${'<user>'} ${method === 'get' ? '' : `-X ${method.toUpperCase()} `}${sent ? `-H 'Content-Type: ${body[0]}' -d '${sent}' ` : ''}'${url}'</pre>
      ${answer && html`<section><h3>Response</h3><pre tabindex="0" aria-label="Response">${answer}</pre></section>`}
      ${Object.entries(operation.responses).map(([status, reference]) => {
        const response = api.of(reference);
        return html`
          <section key=${status}>
            <h3>${status} · ${response.description}</h3>
            ${response.content && status < 400 && html`<${Content} api=${api} content=${response.content} />`}
          </section>`;
      })}
    </div>`;
}

function Entry(props) {
  const [open, setOpen] = useState(location.hash === `#${props.operation.operationId}`);
  return html`
    <details id=${props.operation.operationId} open=${open} onToggle=${event => event.target === event.currentTarget && setOpen(event.target.open)}>
      <summary>
        <span class=${`method ${props.method === 'get' ? '' : 'changes'}`}>${props.method.toUpperCase()}</span>
        <code>${props.base}${props.path}</code>
        <span class="muted">${props.operation.summary}</span>
      </summary>
      ${open && html`<${Operation} ...${props} />`}
    </details>`;
}

function Reference() {
  const [{api, error}, setState] = useState({});
  useEffect(() => {
    description().then(root => setState({api: new Api(root)}), failure => setState({error: failure.message}));
  }, []);
  const all = api ? Object.entries(api.root.paths).flatMap(([path, item]) => METHODS.filter(method => item[method])
    .map(method => ({api, method, path, base: api.root.servers[0].url, operation: item[method]}))) : [];
  return html`
    <header class="top">
      <a class="brand" href="./"><${Logo} /> <span>mqtt-dq</span></a>
      <span class="spacer"></span>
      <${ThemeButton} />
    </header>
    <main>
      <h1>REST API</h1>
      ${error && html`<${Alert}>${error}<//>`}
      ${api && html`<p class="muted">${prose(api.root.info.description)} OpenAPI document: <a href=${`${ROOT}${api.root.servers[0].url}/plugin_api/emqx_bridge_mqtt_dq/openapi.json`}>openapi.json</a></p>`}
      ${(api?.root.tags ?? []).map(tag => html`
        <section class="card operations" key=${tag.name}>
          <h2>${tag.name}</h2><p class="muted">${prose(tag.description)}</p>
          ${all.filter(one => one.operation.tags[0] === tag.name).map(one => html`<${Entry} key=${one.operation.operationId} ...${one} />`)}
        </section>`)}
    </main>`;
}

render(html`<${Reference} />`, document.getElementById('app'));
