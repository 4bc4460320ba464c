/** Time travel: the ports of the management, built a second time over the log as it was (docs/adr/0020-time-travel.md). */
import { LogFold } from '#node/audit/log-fold.ts';
import { type Moment, MomentError, momentText, readMoment } from '#node/audit/moment.ts';
import { textFile } from '#node/ledger/text-file.ts';
import { AdminRefusal } from '#node/web/api/admin-request.ts';
import { type PortParts, unavailable } from '#node/web/api/port-parts.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type Folding, KeptFolds } from './kept-folds.ts';
import type { PastMoment, PastPort, PastReach } from './past-port.ts';

const MOMENTS_MAX = 3; // Each takes as much memory as the read models of the present.
const PATIENCE_MS = 1000; // Then the page shows how far the fold is.

interface BuiltPorts extends PastReach {
  within(organisation: string): PastReach;
  stop(): Promise<void>;
}

type Visited = PastMoment & { readonly built: BuiltPorts };

export function pastPort(
  parts: Pick<PortParts, 'ledger' | 'layout'> & { readonly nowMs: () => number },
  build: (models: ReadModels, atMs: number) => BuiltPorts,
): PastPort & { stop(): Promise<void> } {
  const moments = new KeptFolds<Visited>(MOMENTS_MAX);

  function folding(at: string): [key: string, Folding<Visited>] {
    const moment = readMoment(at);
    // What is not over could still change.
    if (moment === null || (moment.atMs ?? 0) > parts.nowMs()) throw new MomentError('it is not in the past');
    return [momentText(moment), (tell) => foldUntil(moment, tell)];
  }

  async function foldUntil(moment: NonNullable<Moment>, tell: Parameters<Folding<Visited>>[0]) {
    const texts = textFile(parts.layout.modelTexts, { keeps: false });
    try {
      const fold = new LogFold(parts.ledger, texts);
      await fold.goOn(moment, ({ position }, end) => tell({ done: Number(position), total: Number(end) }));
      if (fold.atMs === null) throw new MomentError('the log begins later');
      const atMs = moment.atMs ?? fold.atMs;
      const built = build(fold.models, atMs);
      const drop = async (): Promise<void> => {
        texts.restore(null);
        await built.stop();
      };
      return { value: { position: String(fold.models.position), atMs, built }, drop };
    } catch (error) {
      texts.restore(null);
      throw error;
    }
  }

  return {
    moment: (at) =>
      refusing(async () => {
        const found = await moments.peek(...folding(at), PATIENCE_MS);
        if ('progress' in found) return { state: 'reading', ...found.progress };
        return { state: 'ready', position: found.value.position, atMs: found.value.atMs };
      }),
    visit: (at, organisation, use) =>
      refusing(() =>
        moments.use(...folding(at), ({ built }) =>
          use(organisation === null ? built : built.within(organisation)),
        ),
      ),
    stop: () => moments.stop(),
  };
}

async function refusing<T>(ask: () => Promise<T>): Promise<T> {
  try {
    return await ask();
  } catch (error) {
    if (error instanceof MomentError)
      throw new AdminRefusal('no-such-moment', `There is no such moment: ${error.message}.`);
    throw error instanceof AdminRefusal ? error : unavailable(error as Error);
  }
}
