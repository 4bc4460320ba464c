import { exitOnError, runSupervisor } from '#node/host/supervisor/run-process.ts';

export const run = (args: string[]): Promise<void> => runSupervisor(args).catch(exitOnError);
