/**
 * Runs a gateway through a hospital's week (400 users, 5,000 messages), and takes the manual's screenshots from it. Needs
 * Debian's libfaketime, openssl, gnupg, chromium and pngquant.
 *
 *   npm run week                     rewrites the pictures in docs/images
 *   npm run week -- --pages FOLDER   saves every page instead: light, dark, German and at phone width
 *   npm run week -- --keep           leaves the gateway running until Ctrl+C, to try the admin UI
 *
 * `--messages N` changes the amount of mail. `--data FOLDER` saves the week there, or reuses it.
 */
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { builtPage } from '#test/support/e2e/built-page.ts';
import { OPERATOR, sampleWeek } from './sample-week.ts';
import { everyPage, manualPictures } from './screenshots.ts';

const { values } = parseArgs({
  options: {
    keep: { type: 'boolean' },
    data: { type: 'string' },
    pages: { type: 'string' },
    messages: { type: 'string', default: '5000' },
  },
});

builtPage();
const week = await sampleWeek(Number(values.messages), values.data);
try {
  if (values.pages !== undefined) await everyPage(week.gateway, values.pages);
  else if (!values.keep) await manualPictures(week.gateway);
  if (values.keep) {
    console.log(`${week.gateway.webUrl}: sign in as ${OPERATOR.id} with the password "${OPERATOR.password}"`);
    console.log(`For the CLI, add --config ${week.gateway.settingsFile}`);
    await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
  }
} finally {
  await week.remove();
}
