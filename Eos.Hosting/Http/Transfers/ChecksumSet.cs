using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Computes one checksum of the same data for each type that a client declared.</summary>
internal sealed class ChecksumSet(IEnumerable<Checksum> announced) : IDisposable
{
    private readonly List<ChecksumStream> _streams =
    [
        .. announced.Select(sum => sum.Type).Distinct().Select(ChecksumStream.Create),
    ];

    public void Append(ReadOnlySpan<byte> bytes)
    {
        foreach (var stream in _streams)
            stream.Append(bytes);
    }

    /// <summary>Finishes the computation and returns the checksums by type.</summary>
    public Dictionary<ChecksumType, Checksum> Finish() =>
        _streams.ToDictionary(stream => stream.Type, stream => stream.FinishValue());

    public void Dispose() => _streams.ForEach(stream => stream.Dispose());
}
