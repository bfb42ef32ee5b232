package muster

// This file serves the fields that earlier releases had: Config.Hold, List.Missing and Nodes.Learnt.

// completeDeprecated moves the value of Hold to Preserve.
func (c *Config) completeDeprecated() error {
	switch {
	case c.Hold == 0:
	case c.Preserve != 0 && c.Preserve != c.Hold:
		return faultf(ErrInvalid, "Hold is %v, but its new name Preserve is %v; give only Preserve", c.Hold, c.Preserve)
	case c.Hold < 0 || c.Hold > durationMax:
		return faultf(ErrInvalid, "Hold is %v; give 0 for the default, or up to %v", c.Hold, durationMax)
	default:
		c.Preserve = c.Hold
	}
	return nil
}

func (l *List) fillDeprecated() { l.Missing = l.Preserved }

func (n *Nodes) fillDeprecated() { n.Learnt = append([]string{}, n.Discovered...) }
