/** Runs `sealgate cluster replace`, which prints the join instructions and waits until the new machine has joined. */
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { type RunningCommand, runningCommand } from './running-command.ts';

const JOIN = /on the new machine: sealgate (?:cluster|witness) join (\S+) (\S+)/;

export interface RunningReplacement extends RunningCommand {
  /** Resolves with the address and the token once they are printed. */
  offer(): Promise<[address: string, token: string]>;
}

export function startReplacement(on: Gateway, member: string): RunningReplacement {
  const command = runningCommand(on, 'cluster', 'replace', member, '--reason', 'burnt');
  return {
    ...command,
    async offer() {
      const [, address = '', token = ''] = await command.waitForOutput(JOIN);
      return [address, token];
    },
  };
}
