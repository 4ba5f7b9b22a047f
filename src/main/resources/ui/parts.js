import {createContext, html, useContext, useEffect, useLayoutEffect, useRef, useState} from './vendor/preact-htm.js';
import {percent} from './format.js';

export function Logo() {
  return html`<img src="icon.svg" alt="" width="26" height="26" />`;
}

const GLYPHS = {
  ok: 'M3.5 8.5l3 3 6-7',
  partial: 'M8 3v6M8 12.4v.1',
  disconnected: 'M4 8h8',
  error: 'M4 4l8 8M12 4l-8 8',
  filling: 'M8 12V4M4.5 7.5L8 4l3.5 3.5',
  paused: 'M5.5 4v8M10.5 4v8',
  disabled: 'M4.5 11.5l7-7',
  starting: 'M8 4v4l2.5 2',
};

/** A shape as well as a colour, for those who cannot tell the colours apart. */
export function StatusGlyph({status}) {
  return html`
    <svg class=${`glyph ${status}`} viewBox="0 0 16 16" width="20" height="20" role="img" aria-label=${status}>
      <title>${status}</title>
      <circle cx="8" cy="8" r="8" />
      <path d=${GLYPHS[status]} />
    </svg>`;
}

export function StatusPill({status, paused}) {
  return html`
    <span class=${`pill ${status}`}>${status}</span>
    ${paused && status !== 'paused' && html`<span class="pill paused">paused</span>`}`;
}

/**
 * A small filled line without axes; nothing while there is less than two values.
 *
 * @param top what the full height means: the same for all lines that are seen together
 */
export function Sparkline({values, top, width = 120, height = 28, tone = 'accent'}) {
  const known = values.map(value => value ?? 0);
  if (known.length < 2) {
    return html`<svg class="spark" width=${width} height=${height} aria-hidden="true"></svg>`;
  }
  const x = index => (index * width / (known.length - 1)).toFixed(1);
  const y = value => (height - 2 - value * (height - 5) / top).toFixed(1);
  const line = known.map((value, index) => `${index ? 'L' : 'M'}${x(index)} ${y(value)}`).join('');
  return html`
    <svg class=${`spark ${tone}`} viewBox=${`0 0 ${width} ${height}`} width=${width} height=${height}
         preserveAspectRatio="none" aria-hidden="true">
      <path class="area" d=${`${line}L${width} ${height}L0 ${height}Z`} />
      <path class="line" d=${line} />
    </svg>`;
}

/** One figure of a row; its name is seen where there is no head of the list, and heard everywhere. */
export function Cell({label, value, tone}) {
  return html`<span data-label=${label} class=${tone}>${value && html`<span class="name">${label} </span>${value}`}</span>`;
}

/** How full something is; amber from half on, red from nine tenths on. */
export function Fill({part, all, label}) {
  const value = percent(part, all);
  const tone = value >= 90 ? 'bad' : value >= 50 ? 'warn' : '';
  return html`
    <span class=${`fill ${tone}`} role="meter" aria-label=${label} aria-valuemin="0" aria-valuemax="100"
          aria-valuenow=${Math.round(value)}>
      <span style=${{width: `${value > 0 ? Math.max(value, 1.5) : 0}%`}}></span>
    </span>`;
}

/** The one way to show an error. It sticks to the edge of the screen, or of its dialog, wherever that is scrolled to. */
export function Alert({children}) {
  return html`<div class="banner bad alert" role="alert" tabindex="-1">${children}</div>`;
}

/** Says why a setting cannot be edited here. */
export function Fixed({by}) {
  return html`<strong>Fixed by ${by}, which overrides the configuration file. </strong>`;
}

/**
 * The buttons that act on the selection of the form before them. The style sheet hides them while a field of that form is
 * incomplete, because a browser reports a date without a time as an empty value, and sends no event for it.
 */
export function SelectionActions({children}) {
  return html`
    <div class="filters selection">
      <span class="scarce incomplete" role="status">Complete or clear each date and time first.</span>
      ${children}
    </div>`;
}

/** The name of the bridge or queue that the page shows. While a dialog is open, only a rename changes it. */
export const Subject = createContext(undefined);

/** Tells the user of a dialog that its bridge or queue has got another name since the dialog opened. */
export function RenameNotice() {
  const name = useContext(Subject);
  const [opened] = useState(name);
  return name !== opened && html`<p class="problem" role="status">${opened} was renamed to ${name} meanwhile. This now applies to ${name}.</p>`;
}

const GUARD_MILLIS = 800;

/**
 * The one way to ask before an action. Enter and Escape do what one expects. A tap counts only once the question has been
 * on the screen for a moment, so that a repeated tap on what lay beneath it confirms nothing.
 *
 * @param ready false while the user lacks what the decision needs, such as a count
 * @param problem shown as an error; it restarts that moment
 * @param gone a notice for the case that the page removes the open dialog, because its subject has left a list
 */
export function Confirm({open, title, children, action, danger, dismiss = 'Cancel', ready = true, problem, gone, onConfirm, onClose}) {
  const dialog = useRef(null);
  useLayoutEffect(() => {
    const [element, place] = [dialog.current, location.hash];
    return () => gone && element.open && location.hash === place && dispatchEvent(new CustomEvent('notice', {detail: gone}));
  }, []);
  useLayoutEffect(() => {
    if (open && !dialog.current.open) {
      dialog.current.showModal();
    } else if (!open && dialog.current.open) {
      dialog.current.close();
    }
  }, [open]);
  const guard = useRef(null);
  const ignoreTaps = () => guard.current = dialog.current.firstElementChild.animate({pointerEvents: ['none', 'none']}, GUARD_MILLIS);
  useLayoutEffect(() => {
    if (open) {
      ignoreTaps();
    }
  }, [open, problem]);
  return html`
    <dialog ref=${dialog} onClose=${onClose} aria-label=${title} onPointerDown=${() => guard.current?.playState === 'running' && ignoreTaps()}>
      <form method="dialog" onSubmit=${onConfirm}>
        <h2>${title}</h2>
        <div class="prose">${open && html`<${RenameNotice} />`}${children}</div>
        ${problem && html`<${Alert}>${problem}<//>`}
        <div class="actions">
          <button type="button" class="plain" onClick=${() => dialog.current.close()}>${dismiss}</button>
          <button class=${danger ? 'danger' : 'primary'} disabled=${!ready}>${action}</button>
        </div>
      </form>
    </dialog>`;
}

/** Asks for a name that is not taken. @param signs that it may have beside letters, digits, - and _ */
export function NameDialog({open, title, action, start = '', taken, signs = '', onName, onClose, children}) {
  const [name, setName] = useState(start);
  useLayoutEffect(() => setName(start), [open]);
  const read = event => {
    const input = event.target;
    setName(input.value);
    input.setCustomValidity(input.value in taken ? 'This name is already in use.' : '');
  };
  return html`
    <${Confirm} open=${open} title=${title} action=${action} onClose=${onClose} onConfirm=${() => onName(name)}>
      <label class="named">
        Name (letters, digits, ${signs && `${signs} `}- and _)
        <input type="text" required autofocus autocomplete="off" autocapitalize="off" spellcheck=${false}
               pattern=${`[A-Za-z0-9_${signs}\\-]+`} value=${name} onInput=${read} />
      </label>
      ${children}
    <//>`;
}

const THEMES = ['auto', 'light', 'dark'];

/** Auto follows the system; a choice is kept in this browser. */
export function ThemeButton() {
  const [theme, setTheme] = useState(localStorage.getItem('theme') ?? 'auto');
  useEffect(() => {
    localStorage.setItem('theme', theme);
    document.documentElement.dataset.theme = theme;
    dispatchEvent(new Event('themechange'));
  }, [theme]);
  return html`
    <button class="plain theme" title="Theme: auto, light or dark" aria-label=${`Theme: ${theme}`}
            onClick=${() => setTheme(THEMES[(THEMES.indexOf(theme) + 1) % THEMES.length])}>
      <svg viewBox="0 0 16 16" width="15" height="15" aria-hidden="true">
        <circle cx="8" cy="8" r="6.5" fill="none" stroke="currentColor" stroke-width="1.5" />
        <path d="M8 1.5a6.5 6.5 0 0 1 0 13z" fill="currentColor" />
      </svg>
      <span>${theme}</span>
    </button>`;
}
