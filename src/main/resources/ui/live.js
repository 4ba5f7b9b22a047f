import {useCallback, useEffect, useRef, useState} from './vendor/preact-htm.js';

const OVERDUE_SECONDS = 20;

/**
 * What the service answers, asked for again and again while somebody looks.
 *
 * @param seen told of each answer
 * @param period milliseconds from one answer to the next question
 */
export function useLive(ask, seen, period) {
  const [state, setState] = useState({data: null, error: null, answered: null});
  const latestAsk = useRef(ask);
  latestAsk.current = ask;
  const refresh = useCallback(async () => {
    const fail = error => setState(before => ({...before, error}));
    // A request that hangs leaves the figures as stale as one that fails.
    const overdue = setTimeout(() => fail(new Error(`No response for ${OVERDUE_SECONDS} seconds.`)), OVERDUE_SECONDS * 1_000);
    try {
      const data = await latestAsk.current();
      seen(data);
      setState({data, error: null, answered: new Date()});
    } catch (error) {
      fail(error);
    }
    clearTimeout(overdue);
  }, []);

  useEffect(() => {
    let timer;
    let ended = false;
    const tick = async () => {
      if (!document.hidden) {
        await refresh();
      }
      if (!ended) {
        timer = setTimeout(tick, period);
      }
    };
    tick();
    return () => {
      ended = true;
      clearTimeout(timer);
    };
  }, [period]);

  return {...state, refresh};
}
