// Shows a refusal where the user is looking.
import {useLayoutEffect, useRef} from './vendor/preact-htm.js';

/**
 * After each new refusal, moves the focus to the form's first invalid field, or else to its alert.
 *
 * @param {unknown} refusal null if there is none
 * @returns {{current: ?HTMLElement}} the form's ref
 */
export function useFocusOnRefusal(refusal) {
  const form = useRef(null);
  useLayoutEffect(() => {
    const place = refusal && (form.current?.querySelector('[aria-invalid=true]') ?? form.current?.querySelector('[role=alert]'));
    if (place) {
      place.focus({preventScroll: true});
      place.scrollIntoView({block: 'center'});
    }
  }, [refusal]);
  return form;
}
