/** The number of groups at the start. */
export const GROUPS: number = Number(process.env["RUNBOOK_GROUPS"] ?? 300);

/** Whether the run needs longer limits for hangs, and fewer polls. */
export const IS_LARGE: boolean = GROUPS > 1000;
