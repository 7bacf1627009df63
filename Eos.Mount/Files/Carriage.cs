namespace Eos.Mount;

/// <summary>
/// Whether the bytes of a small file go along with its open. That saves a transfer where the gateway's node takes the
/// file, and sends them twice where it does not.
/// </summary>
internal sealed class Carriage
{
    private const int MaxSkipped = 256;

    private int _pause;
    private int _toSkip;

    /// <summary>Counts as one file.</summary>
    public bool TakeTurn() => (_toSkip = Math.Max(-1, _toSkip - 1)) < 0;

    /// <summary>After each miss in a row, twice as many files go the normal way.</summary>
    public void Note(bool wasTaken) => _toSkip = _pause = wasTaken ? 0 : Math.Min(MaxSkipped, (2 * _pause) + 1);
}
