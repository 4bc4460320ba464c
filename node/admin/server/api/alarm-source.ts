/** How a topic of the management raises alarms of its own: it gives the status a source, which says what is wrong now. */

export interface ToldAlarm {
  /** A word of a fixed list, such as `backup-failed`: a label in the metrics, and the key of its texts on the page. */
  readonly code: string;
  /** red: mail stands still or the record is in danger; amber: it will, or a person is asked for. */
  readonly severity: 'red' | 'amber';
  /** What the texts name; never a secret. Two alarms of one code are told apart by `name`. */
  readonly facts: Readonly<Record<string, string | number>>;
  /** In English: what is wrong, and what to do. */
  readonly sentence: string;
  /** Where on the admin page it is mended, such as `/system/backup`. */
  readonly page: string;
  /** `cluster`: it follows from the log, so every gateway sees it, and only one of them sends it to the channels. */
  readonly of: 'gateway' | 'cluster';
  /** It is sent at once; others only after they have held for a while. For what cannot flicker. */
  readonly isUrgent?: boolean;
}

/** What is wrong now. Asked every few seconds. */
export type AlarmSource = (nowMs: number) => readonly ToldAlarm[] | Promise<readonly ToldAlarm[]>;

/** By the name of the topic. */
export type AlarmSources = Readonly<Record<string, AlarmSource>>;

/** A source that fails is an alarm itself: it must neither look like "all is well" nor take the status away. */
export async function askSources(sources: AlarmSources, nowMs: number): Promise<ToldAlarm[]> {
  const answers = Object.entries(sources).map(async ([name, source]): Promise<readonly ToldAlarm[]> => {
    try {
      return await source(nowMs);
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      const sentence = `the alarms of ${name} could not be looked up (${reason}); if this stays, restart the process web`;
      const facts = { name, reason };
      return [{ code: 'alarms-unknown', severity: 'amber', facts, sentence, page: '/', of: 'gateway' }];
    }
  });
  return (await Promise.all(answers)).flat();
}
