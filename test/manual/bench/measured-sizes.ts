/** The two messages for which the cost of production settings is measured. */
import { coverNote, letterEntity } from './ordinary-mail.ts';
import { entityWith, KB, MB, randomAttachment } from './sample-messages.ts';
import { listedIn, scaled } from './scale.ts';

export interface MeasuredSize {
  readonly title: string;
  /** Messages per round. */
  readonly count: number;
  readonly entity: string;
  /** Whether a content rule can read all of it. */
  readonly isReadable: boolean;
}

/** Both, unless BENCH_SIZES selects one. */
export function measuredSizes(): MeasuredSize[] {
  const large = entityWith(randomAttachment(MB), coverNote());
  const sizes: Record<string, MeasuredSize> = {
    '20kb': { title: '20 KB', count: scaled(200), entity: letterEntity(20 * KB), isReadable: true },
    '1mb': { title: '1 MB', count: scaled(40), entity: large, isReadable: false },
  };
  return listedIn('BENCH_SIZES', Object.keys(sizes)).flatMap((name) => sizes[name] ?? []);
}
