/** The Prometheus-style name, description and label names of a metric. */
export interface Metric {
  readonly name: string;
  readonly help: string;
  readonly labels: readonly string[];
}

/** The value of a metric for one set of labels. */
export interface MetricSample {
  readonly value: number;
  readonly labels: Readonly<Record<string, string>>;
}

/**
 * An adapter to a metrics library such as prom-client or OpenTelemetry. Counters and gauges are computed when they are
 * collected, and a histogram receives each value.
 */
export interface MetricsRegistry {
  /** Adds a counter, which starts at 0 with the node. */
  counter(metric: Metric, read: () => Iterable<MetricSample>): void;
  /** Adds a metric that can rise and fall. */
  gauge(metric: Metric, read: () => Iterable<MetricSample>): void;
  /** Adds a histogram with the upper bounds of its buckets, and returns a function that records a value. */
  histogram(metric: Metric & { readonly buckets: readonly number[] }): (value: number) => void;
}
