/** The monthly report email: its recipients and the last month that was sent. Off by default. Stream `monthly-report`. */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';

export const MONTHLY_REPORT_STREAM = 'monthly-report';

/** Months are written as `2026-12`. */
export type MonthlyReportCommand = Timed<
  /** An empty list turns the email off. When it is turned on, reports begin after `lastMonth`. */
  | { type: 'SetReportRecipients'; to: readonly string[]; lastMonth: string }
  | { type: 'RecordReportSent'; month: string; to: readonly string[]; isScheduled: boolean }
>;

export type MonthlyReportEvent = Timed<
  | { type: 'ReportRecipientsSet'; to: readonly string[]; lastMonth: string }
  | { type: 'MonthlyReportSent'; month: string; to: readonly string[]; isScheduled: boolean }
>;

export interface ReportSchedule {
  readonly to: readonly string[];
  /** The last month for which no report is due any more. */
  readonly lastMonth: string;
}

export const monthlyReportDecider: Decider<MonthlyReportCommand, MonthlyReportEvent, ReportSchedule> = {
  initialState: { to: [], lastMonth: '' },
  schemas: { ReportRecipientsSet: 1, MonthlyReportSent: 1 },

  decide(command, state) {
    if (command.type === 'RecordReportSent') {
      if (command.isScheduled && command.month <= state.lastMonth) return accept();
      return accept({ ...command, type: 'MonthlyReportSent' });
    }
    const to = [...new Set(command.to)];
    if (to.join() === state.to.join()) return accept();
    // Changing the recipients must not skip a report that is due.
    const lastMonth = state.to.length > 0 ? state.lastMonth : command.lastMonth;
    return accept({ type: 'ReportRecipientsSet', to, lastMonth, at: command.at });
  },

  evolve(state, event) {
    if (event.type === 'ReportRecipientsSet') return { to: event.to, lastMonth: event.lastMonth };
    return event.isScheduled ? { ...state, lastMonth: event.month } : state;
  },
};
