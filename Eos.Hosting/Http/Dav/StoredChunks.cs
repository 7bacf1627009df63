using System.Collections.Immutable;
using System.IO.Pipelines;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>The chunks of a complete upload. As a feature of a PUT, they take the place of its body.</summary>
internal sealed class StoredChunks(PartsFolder folder, List<FileSnapshot> parts)
{
    /// <summary>Stores the chunks at the call's path, and removes them unless a retry may succeed.</summary>
    /// <param name="query">The EOS options for the file.</param>
    public async Task PutAsync(NamespaceCall call, ImmutableSortedDictionary<string, string> query)
    {
        try
        {
            await JoinAsync(call, query);
        }
        catch (EosException wrong)
            when (wrong.Why == Errno.Invalid || (call.IsSync && wrong.Why is Errno.Stale or Errno.Exists))
        {
            await folder.DropAsync();
            throw;
        }

        call.Response.StatusCode = StatusCodes.Status201Created;
        await folder.DropAsync();
    }

    private async Task JoinAsync(NamespaceCall call, ImmutableSortedDictionary<string, string> query)
    {
        var sums = UploadHeaders.FileSums(call.Request);
        var total = parts.Sum(part => part.Size);
        if (call.Request.Headers["OC-Total-Length"] is [var said] && said != $"{total}")
            throw new EosException(Errno.Invalid, $"OC-Total-Length is {said}, but the parts have {total} bytes");

        if (sums.Count > 0)
            await BytePipe.PassAsync(
                (to, cancel) => FileJoin.CopyAsync(parts, to, cancel),
                bytes => VerifyAsync(bytes, sums, call.Cancel),
                call.Cancel
            );

        // The verification takes time, so the conditions are checked after it.
        var whole = new PutOptions(Overwrite: call.Request.Headers.IfNoneMatch != "*")
        {
            Query = ContentTypes.AddToOptions(query, call),
        };
        whole = whole.Replacing(await Preconditions.CheckAsync(call));
        whole = await SyncRequests.KeepReplacedAsync(call, whole);
        var stored = await (folder with { Client = call.Client }).JoinAsync(call.Path, parts, whole, call.Cancel);

        // The ETag must be that of this upload, even if another one has followed it.
        var modified = stored.Modified
            ?? (await call.Client.StatStoredAsync(call.Path, call.Cancel)).Attributes.Times.Modified;
        FileHeaders.Write(call.Response, stored.File, stored.Checksum, modified);
        UploadHeaders.Acknowledge(call.Response);
    }

    private static async Task<bool> VerifyAsync(PipeReader bytes, List<Checksum> expected, CancellationToken cancel)
    {
        using var sums = new ChecksumSet(expected);
        for (var isAtEnd = false; !isAtEnd; )
        {
            var read = await bytes.ReadAsync(cancel);
            foreach (var segment in read.Buffer)
                sums.Append(segment.Span);
            bytes.AdvanceTo(read.Buffer.End);
            isAtEnd = read.IsCompleted;
        }

        return expected.Except(sums.Finish().Values).Select(sum => sum.Hex).FirstOrDefault() is { } wrong
            ? throw new EosException(Errno.Invalid, $"the parts do not match the checksum {wrong}")
            : true;
    }
}
