using System.ComponentModel;

namespace Eos.Transfers;

/// <summary>A non-empty byte range of a file.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ByteSpan(long First, long Length)
{
    public long Last => First + Length - 1;

    /// <summary>The offset after the last byte.</summary>
    internal long End => First + Length;
}
