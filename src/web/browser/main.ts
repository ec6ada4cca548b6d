/** The entry point of the browser script. The server renders all content, so every page also works without this script. */
import { submitActionsInBackground } from './action-forms.ts';
import { openDetailsInDialog } from './details-dialog.ts';
import { followLiveUpdates } from './live-updates.ts';
import { refreshPage, reloadOnceLoggedIn } from './page-refresh.ts';
import { filterTableInPlace } from './table-filter.ts';

const pendingPollIntervalMs = 2000;

if (document.querySelector('[data-live]') !== null) followLiveUpdates();
else
  setInterval(() => {
    if (document.querySelector('[data-pending]') !== null) void refreshPage();
  }, pendingPollIntervalMs);
if (document.querySelector('[data-awaits-login]') !== null) reloadOnceLoggedIn();
submitActionsInBackground();
filterTableInPlace();
openDetailsInDialog();
