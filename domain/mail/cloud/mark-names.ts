/** Header fields between the gateway and a mail server in a cloud; both sides remove them before anybody reads the mail. */
export const MARKS = {
  /** The gateway had this mail: secret words for the rules in the cloud, and its own keyed mark behind them. */
  outgoing: 'X-Sealgate-Outgoing',
  incoming: 'X-Sealgate-Incoming',
  /** Written by the customer's rule at Google, with the word `proof`, into mail of his people and into mail from elsewhere. */
  fromInside: 'X-Sealgate-From-Inside',
  fromOutside: 'X-Sealgate-From-Outside',
} as const;
