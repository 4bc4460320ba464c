/** The results of a failover drill. */

export const DRILL_SERVICES = ['smtp', 'webmail', 'portal', 'key-server', 'admin-ui'] as const;
export type DrillService = (typeof DRILL_SERVICES)[number];

/** The code of a text in `locales/<language>/admin/drill.json`, and the values for its placeholders. */
export interface DrillNote {
  readonly code: string;
  readonly params: Readonly<Record<string, string>>;
}

export interface DrillMeasurement {
  readonly service: DrillService;
  /** `host:port` */
  readonly endpoint: string;
  /** Time from taking the gateway out of service until only others responded. Null on timeout. */
  readonly failoverMs: number | null;
  /** The gateways that responded last. Empty if there was no response or it does not identify the gateway. */
  readonly answeredBy: readonly string[];
}

export interface DrillRound {
  /** The gateway that was out of service. */
  readonly gateway: string;
  readonly measurements: readonly DrillMeasurement[];
}

export interface DrillReport {
  readonly id: string;
  readonly startedAtMs: number;
  readonly state: 'running' | 'passed' | 'failed';
  /** In the order in which they are taken out of service. */
  readonly gateways: readonly string[];
  /** The completed rounds. */
  readonly rounds: readonly DrillRound[];
  /** Why the drill failed. */
  readonly problems: readonly DrillNote[];
  /** Listeners that were left out. */
  readonly untested: readonly DrillNote[];
}
