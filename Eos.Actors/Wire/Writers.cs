namespace Eos.Wire;

/// <summary>
/// A thread's writer, kept from one message to the next; who needs one within another's writing gets a new one.
/// </summary>
internal static class Writers
{
    /// <summary>In bytes: enough for the batches of a busy log.</summary>
    private const int MaxCapacity = 1 << 20;

    [ThreadStatic]
    private static FieldWriter? _spare;

    public static FieldWriter Rent()
    {
        var writer = _spare ?? new FieldWriter(1024);
        _spare = null;
        return writer;
    }

    public static void Return(FieldWriter writer)
    {
        if (writer.Clear(MaxCapacity))
            _spare = writer;
    }
}
