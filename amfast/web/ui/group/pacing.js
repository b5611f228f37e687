/**
 * Keeps the refreshes of a storm from piling up requests.
 */

/**
 * A function that runs this one. Calls during a run or the pause after it lead to one more run, so none is lost.
 *
 * @param {() => Promise<void>} run which must not fail
 * @param {HTMLElement} container there is no further run once it has left the document
 * @param {number} [pauseMs]
 */
export function paced(run, container, pauseMs = 0) {
  let [isBusy, isRequested] = [false, false];
  return async () => {
    isRequested = true;
    if (isBusy) {
      return;
    }
    isBusy = true;
    do {
      isRequested = false;
      await run();
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    } while (isRequested && container.isConnected);
    isBusy = false;
  };
}
