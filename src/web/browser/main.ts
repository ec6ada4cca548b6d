/** The entry point of the browser script. The server renders all content, so every page also works without this script. */
import { submitActionsInBackground } from './action-forms.ts';
import { followLiveUpdates, pollPage } from './live-updates.ts';
import { reloadOnceLoggedIn } from './page-refresh.ts';
import { filterTableInPlace } from './table-filter.ts';

if (document.querySelector('[data-live]') !== null) followLiveUpdates();
else if (document.querySelector('[data-follows]') !== null) pollPage();
if (document.querySelector('[data-awaits-login]') !== null) reloadOnceLoggedIn();
submitActionsInBackground();
filterTableInPlace();
