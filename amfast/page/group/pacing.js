/**
 * Keeps the refreshes of a storm from piling up requests.
 */

/**
 * A function that runs this one. Calls during a run or the pause after it lead to one more run, so none is lost.
 *
 * @param {() => Promise<void>} run which must not fail
 * @param {HTMLElement} place there is no further run once it has left the page
 * @param {number} [pauseMs]
 */
export function paced(run, place, pauseMs = 0) {
  let [isBusy, isWanted] = [false, false];
  return async () => {
    isWanted = true;
    if (isBusy) {
      return;
    }
    isBusy = true;
    do {
      isWanted = false;
      await run();
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    } while (isWanted && place.isConnected);
    isBusy = false;
  };
}
