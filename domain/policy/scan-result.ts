/** The virus scanners' findings, as input to a policy decision. */

export type UnscannableCause = 'encrypted' | 'too-large' | 'unsupported' | 'skipped';

/** The findings for one version of a message. It is clean if there are none. */
export interface ScanResult {
  /** The scanners that checked it. */
  readonly scanners: readonly string[];
  /** The name of the first virus found. */
  readonly virus?: string;
  /** Why some or all of the content was not checked. */
  readonly unscannable?: UnscannableCause;
  /** Nothing was found, but these scanners also report unreadable files as clean. */
  readonly isUnsure?: true;
  readonly isSpam?: true;
}
