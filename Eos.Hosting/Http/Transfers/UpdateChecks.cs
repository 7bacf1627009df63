using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Verifies the sizes and checksums that an update declares for its body and the resulting file.</summary>
internal sealed class UpdateChecks : IDisposable
{
    private readonly long? _total;
    private readonly UploadChecks _bodyChecks;
    private readonly UploadChecks _fileChecks;
    private readonly List<Checksum> _bodyOrFileSums;
    private readonly ChecksumSet _bodySums;

    /// <exception cref="EosException">EINVAL: a header or option is malformed.</exception>
    public UpdateChecks(HttpRequest request, Capability capability)
    {
        // The capability's size and checksum describe the file before the update.
        var content = capability.Content;
        var updated = capability with
        {
            Content = content with { Size = null, Checksum = new Checksum(content.Checksum.Type, "") },
        };
        _total = UpdateRange.Find(request)?.Total;
        _bodyChecks = new UploadChecks(null, UploadHeaders.BodySums(request));
        _fileChecks = UploadChecks.Read(updated, key => request.Query[key].ToString(), [], null);
        _bodyOrFileSums = UploadHeaders.FileSums(request);
        _bodySums = new ChecksumSet([.. _bodyChecks.Sums, .. _bodyOrFileSums]);
        Body = new SummingReader(request.BodyReader, _bodySums);
    }

    /// <summary>The reader through which the whole body must be read.</summary>
    public PipeReader Body { get; }

    /// <summary>Verifies the update after its last byte. File checks apply only if no part is missing.</summary>
    /// <returns>The error if the file could not be read, or null on success.</returns>
    /// <exception cref="EosException">EINVAL: a size or checksum does not match.</exception>
    public async Task<TransferRefusal?> CompareAsync(FileHandle file, CancellationToken cancel)
    {
        var body = _bodySums.Finish();
        _bodyChecks.Compare(0, type => body[type], minSize: 0);
        if (file.Length < _total)
            return null;

        var ofFile = _fileChecks with
        {
            Sums = [.. _fileChecks.Sums, .. _bodyOrFileSums.Where(sum => body[sum.Type] != sum)],
        };
        using var sums = new ChecksumSet(ofFile.Sums);
        if (ofFile.Sums.Count > 0 && await ReadAllAsync(file, sums, cancel) is { } refusal)
            return refusal;
        var whole = sums.Finish();
        ofFile.Compare((ulong)file.Length, type => whole[type], minSize: 0);
        return null;
    }

    public void Dispose() => _bodySums.Dispose();

    private static async Task<TransferRefusal?> ReadAllAsync(
        FileHandle file,
        ChecksumSet sums,
        CancellationToken cancel
    )
    {
        var buffer = new byte[Math.Min(file.Length, BlockTable.UsualBlockSize)];
        for (var at = 0L; at < file.Length; )
        {
            cancel.ThrowIfCancellationRequested();
            var read = await file.ReadAsync(buffer, at, cancel);
            if (read.Refusal is not null)
                return read.Refusal;
            sums.Append(buffer.AsSpan(0, read.Value));
            at += read.Value;
        }
        return null;
    }
}
