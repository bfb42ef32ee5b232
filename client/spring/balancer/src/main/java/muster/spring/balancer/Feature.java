package muster.spring.balancer;

/**
 * A bean for each feature that is on, so that one line of the log can name them all. The text is a few words, such as
 * "retries". It is public only for the starter.
 */
public record Feature(String text) {}
