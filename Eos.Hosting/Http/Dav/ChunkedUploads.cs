using System.Collections.Immutable;
using System.Globalization;
using System.IO.Pipelines;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Handles ownCloud chunked uploads: PUTs of <c>NAME-chunking-ID-COUNT-INDEX</c>, in any order and to any node. Parts
/// are stored in a hidden directory, and the request with the last part joins them.
/// </summary>
internal static partial class ChunkedUploads
{
    public const string Header = "OC-Chunked";
    public const int MaxParts = UploadNames.MaxParts;

    /// <summary>Returns the path of the file that a request is about, also if it sends only a part of it.</summary>
    public static string FileOf(NamespaceCall call) =>
        call.Request.Method == "PUT" && call.Request.Headers.ContainsKey(Header) ? Parse(call.Path).Path : call.Name;

    /// <summary>Stores one part. <c>query</c> holds the EOS options for the whole file.</summary>
    public static async Task PutAsync(NamespaceCall call, ImmutableSortedDictionary<string, string> query)
    {
        var (path, id, count, index) = Parse(call.Path);
        var sums = UploadHeaders.FileSums(call.Request);
        var (upload, owner) = await BeginAsync(call, path, id);
        var size = new PutOptions((ulong?)call.Request.ContentLength);
        await call.Client.PutAsync($"{upload.Folder}/{index}", call.Request.Body, size, cancel: call.Cancel);
        call.Response.StatusCode = StatusCodes.Status201Created;

        var parts = (await upload.ListPartsAsync("", MaxParts, call.Cancel))
            .Where(one => one.Number < count && one.Part.File.Owner.Uid == owner)
            .DistinctBy(one => one.Number)
            .OrderBy(one => one.Number)
            .Select(one => one.Part)
            .ToList();
        if (parts.Count < count)
            return;

        try
        {
            await JoinAsync(
                call with
                {
                    Path = await UnicodeNames.ResolveAsync(call, path),
                },
                upload,
                parts,
                query,
                sums
            );
        }
        catch (EosException wrong)
            when (wrong.Why == Errno.Invalid || (call.IsSync && wrong.Why is Errno.Stale or Errno.Exists))
        {
            await upload.DropAsync(); // After any other failure, the client retries only the last part.
            throw;
        }

        await upload.DropAsync();
    }

    private static async Task JoinAsync(
        NamespaceCall call,
        PartsFolder upload,
        List<FileSnapshot> parts,
        ImmutableSortedDictionary<string, string> query,
        List<Checksum> sums
    )
    {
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
        var stored = await upload.JoinAsync(call.Path, parts, whole, call.Cancel);

        // The ETag must be that of this upload, even if another one has followed it.
        var modified = stored.Modified
            ?? (await call.Client.StatStoredAsync(call.Path, call.Cancel)).Attributes.Times.Modified;
        FileHeaders.Write(call.Response, stored.File, stored.Checksum, modified);
        UploadHeaders.Acknowledge(call.Response);
    }

    private static (string Path, string Id, int Count, int Index) Parse(string path)
    {
        var match = PartName().Match(path);
        return match.Success && Number(3) is <= MaxParts and var count && Number(4) < count
            ? (match.Groups[1].Value, match.Groups[2].Value, count, Number(4))
            : throw new EosException(
                Errno.Invalid,
                $"with {Header}, the name must be NAME-chunking-ID-COUNT-INDEX, with at most {MaxParts} parts"
            );

        int Number(int group) => int.Parse(match.Groups[group].ValueSpan, CultureInfo.InvariantCulture);
    }

    /// <summary>Creates the directory for the parts, and checks that it does not belong to another user.</summary>
    private static async Task<(PartsFolder Upload, uint Owner)> BeginAsync(NamespaceCall call, string path, string id)
    {
        var (parent, name) = (NamespaceCall.ParentOf(path), path[(path.LastIndexOf('/') + 1)..]);
        if (call.Alias is { IsFile: true }) // Nothing can be created beside a file that is shared on its own.
            parent = await DavTopFolder.FindHomeAsync(call) ?? parent;
        var above = await call.Client.StatStoredAsync(parent, call.Cancel);
        var at = new KeyAddress(parent, new DirectoryId(above.Id), name) { Upload = id, UploadOf = name };
        var upload =
            above.Kind == EntryKind.Directory
                ? await PartsFolder.BeginAsync(call.Client, at, call.Cancel)
                : throw new EosException(Errno.NotADirectory, $"{parent}: is not a directory");
        var owner = (await call.Client.StatStoredAsync(upload.Folder, call.Cancel)).Attributes.Owner.Uid;
        return owner == above.Attributes.Owner.Uid || owner == await call.UidAsync()
            ? (upload, owner)
            : throw new EosException(Errno.NotPermitted, $"{upload.Folder} belongs to another user");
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

    [GeneratedRegex(@"^(.*[^/])-chunking-([0-9A-Za-z]{1,64})-([0-9]{1,9})-([0-9]{1,9})\z", RegexOptions.Singleline)]
    private static partial Regex PartName();
}
