import {useEffect, useState} from './vendor/preact-htm.js';
import * as api from './api.js';

const RETRY_DELAY = 5_000;

/**
 * The active configuration, with secrets masked. It can be large, so it is loaded only once per generation.
 *
 * @param {{generation: number, since: string}} [state] from the overview
 * @returns {?object} null until it is loaded
 */
export function useActiveConfiguration(state) {
  const [active, setActive] = useState(null);
  useEffect(() => {
    let current = Boolean(state);
    const load = () => {
      if (current) {
        // The overview's poll already reports a service that does not respond.
        api.configuration().then(({shown}) => current && setActive(shown), () => setTimeout(load, RETRY_DELAY));
      }
    };
    load();
    return () => {
      current = false;
    };
  }, [state?.generation, state?.since]);
  return active;
}
