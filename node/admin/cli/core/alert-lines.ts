/** Formats alerts for the terminal. */
import type { Alert } from '#node/admin/server/api/alert-source.ts';
import { printable } from './output.ts';

const LAST_RESORT_PATTERN = / (Only if [^:.]+: sealgate cluster .*)$/;
const COMMAND_PATTERN = /^(.*) (Command(?: on \S+)?: (?:sealgate|systemctl) .*?)\.?$/m;

/** `!!` marks a critical alert. Each command gets a line of its own, for copying. */
export const formatAlertLines = (alerts: readonly Pick<Alert, 'severity' | 'sentence'>[]): string[] =>
  alerts.map(({ severity, sentence }) => {
    const text = printable(sentence)
      .replace(LAST_RESORT_PATTERN, '\n   $1')
      .replace(COMMAND_PATTERN, '$1\n   $2');
    return `${severity === 'red' ? '!!' : '! '} ${text}`;
  });
