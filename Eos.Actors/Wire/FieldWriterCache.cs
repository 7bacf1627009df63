namespace Eos.Wire;

/// <summary>Caches one writer per thread between messages. A nested call gets a new writer.</summary>
internal static class FieldWriterCache
{
    /// <summary>The max buffer size of a cached writer, in bytes. Large enough for the batches of a busy log.</summary>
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
