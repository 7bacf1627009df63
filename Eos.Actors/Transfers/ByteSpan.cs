using System.ComponentModel;

namespace Eos.Transfers;

/// <summary>A run of bytes of a file. Never empty.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ByteSpan(long First, long Length)
{
    public long Last => First + Length - 1;
}
