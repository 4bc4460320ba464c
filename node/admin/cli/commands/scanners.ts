/** `sealgate scanners`: the virus scanners in the setting `scan.scanners`. */
import { type Commands, command } from '../core/command.ts';
import { listRows, withOtherGateways } from '../core/handlers.ts';
import { printable } from '../core/output.ts';

const NO_SCANNER_HINT =
  "no scanner is configured; add one with: sealgate config set scan.scanners '[{type: clamd}]'";

const WEAKNESSES = {
  eicar: 'reports the EICAR test file as clean',
  encrypted: 'reports files with a password as clean; for ClamAV, set AlertEncrypted yes',
  limits: 'reports files beyond its limits as clean; for ClamAV, set AlertExceedsMax yes',
  outdated: 'its signatures are more than three days old; check freshclam',
};

const ENCRYPTED_OFFICE_NOTE =
  'reports Office files with a password as clean; the gateway itself marks them as unscannable';

export const commands: Commands = {
  'scanners list': command({
    summary: 'List the virus scanners, with their state and results since the last start',
    run: withOtherGateways(
      'scanners',
      listRows(async (api) => (await api.scanners.state.query()).scanners, {
        scanner: (r) => r.name,
        state: (r) => (r.problem ? `${r.state}: ${r.problem}` : r.state),
        weaknesses: (r) => r.weaknesses.join(', '),
        clean: (r) => r.counts.clean,
        infected: (r) => r.counts.infected,
        unscannable: (r) => r.counts.unscannable,
        failed: (r) => r.counts.failed,
      }),
    ),
  }),

  'scanners test': command({
    summary: 'Send each scanner a harmless message and the EICAR test file',
    async run({ api, print }) {
      const tests = await api.scanners.test.mutate();
      const lines = tests.flatMap(({ name, result, detail, weaknesses, passesEncryptedOffice }) => {
        const texts = {
          detects: `found the test file (${detail})`,
          misses: 'responds, but did not find the test file',
          failed: `no result: ${detail}`,
        };
        return [
          texts[result],
          ...weaknesses.map((weakness) => WEAKNESSES[weakness]),
          ...(passesEncryptedOffice ? [ENCRYPTED_OFFICE_NOTE] : []),
        ].map((text) => printable(`${name}: ${text}`));
      });
      print(tests, lines.join('\n') || NO_SCANNER_HINT);
      return (
        tests.length > 0 &&
        tests.every(({ result, weaknesses }) => result === 'detects' && weaknesses.length === 0)
      );
    },
  }),
};
