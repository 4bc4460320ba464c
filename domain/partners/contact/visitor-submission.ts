/** A message from the contact page or an upload link, as a webmail server keeps it for the gateways to collect. */

/** The header of its sealed file. */
export interface VisitorSubmissionHeader {
  readonly v: 1;
  /** Sealed by the gateway that admitted the message. */
  readonly permit: string;
}

export const visitorSubmissionName = (id: string): string => `v.${id}`;

/** The id (a ULID) in a submission's name, or null if it is not a visitor's message. */
export const visitorSubmissionId = (name: string): string | null =>
  /^v\.([0-9A-HJKMNP-TV-Z]{26})$/.exec(name)?.[1] ?? null;
