/** The locale in which the admin UI formats dates. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { regionalLocale } from '../../../admin-ui/src/components/regional-locale.ts';

const formatSampleDate = (language: string, browser: string) =>
  new Intl.DateTimeFormat(regionalLocale(language, browser), {
    dateStyle: 'medium',
    timeStyle: 'short',
    timeZone: 'Europe/Berlin',
  })
    .format(Date.UTC(2026, 11, 26, 16, 22))
    .replace(/\s/g, ' ');

it('dates follow the region of the browser, in the language of the UI', () => {
  assert.equal(formatSampleDate('en', 'en-GB'), '26 Dec 2026, 17:22');
  assert.equal(formatSampleDate('en', 'en-US@posix'), 'Dec 26, 2026, 5:22 PM');
  assert.equal(formatSampleDate('en', 'de'), '26 Dec 2026, 17:22');
  assert.equal(formatSampleDate('en', 'th-TH'), '26 Dec 2026, 5:22 pm');
  assert.equal(formatSampleDate('de', 'en-US'), '26.12.2026, 17:22');
  assert.equal(formatSampleDate('nl', 'nl-BE'), '26 dec 2026, 17:22');
});
