package muster.spring.balancer;

/** The mean of some values, and how many there were. Beyond its memory, a value displaces a part of the others. */
final class Mean {
  private final int memory;
  private double value;
  private double count;

  Mean(int memory) {
    this.memory = memory;
  }

  void add(double sample) {
    count = Math.min(count + 1, memory);
    value += (sample - value) / count;
  }

  double value() {
    return value;
  }

  double count() {
    return count;
  }

  double total() {
    return value * count;
  }
}
