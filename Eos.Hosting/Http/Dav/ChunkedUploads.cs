using System.Collections.Immutable;
using System.Globalization;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// ownCloud's uploads in parts: PUT of `NAME-chunking-ID-COUNT-INDEX`, in any order and to any node. The parts wait
/// as files in a hidden directory, and the request that brings the last one joins them.
/// </summary>
internal static partial class ChunkedUploads
{
    public const string Header = "OC-Chunked";
    public const int MaxParts = 10_000;

    /// <param name="query">EOS's keys for the whole file.</param>
    public static async Task PutAsync(NamespaceCall call, ImmutableSortedDictionary<string, string> query)
    {
        var (path, id, count, index) = Parse(call.Path);
        var sums = UploadHeaders.FileSums(call.Request);
        var parent = NamespaceCall.ParentOf(path);
        var folder = NamespaceCall.Join(parent, HiddenNames.PartsOf(path[(path.LastIndexOf('/') + 1)..], id));
        var owner = await PrepareAsync(call, folder);
        var size = new PutOptions((ulong?)call.Request.ContentLength);
        await call.Client.PutAsync($"{folder}/{index}", call.Request.Body, size, cancel: call.Cancel);
        call.Response.StatusCode = StatusCodes.Status201Created;

        var there = await call
            .Client.ListAsync(folder, detailed: true, call.Cancel)
            .Where(part => part.Kind == EntryKind.File && part.Attributes.Owner.Uid == owner)
            .ToDictionaryAsync(part => $"{folder}/{part.Name}", part => part.Size);
        var parts = Enumerable.Range(0, count).Select(number => $"{folder}/{number}").ToList();
        if (!parts.TrueForAll(there.ContainsKey))
            return;

        try
        {
            await JoinAsync(call with { Path = path }, parts, (ulong)parts.Sum(part => (long)there[part]), query, sums);
        }
        catch (EosException wrong) when (wrong.Why == Errno.Invalid)
        {
            await RemoveAsync(call, folder); // after any other failure, the client repeats the last part alone
            throw;
        }

        await RemoveAsync(call, folder);
    }

    private static async Task JoinAsync(
        NamespaceCall call,
        List<string> parts,
        ulong total,
        ImmutableSortedDictionary<string, string> query,
        List<Checksum> sums
    )
    {
        if (call.Request.Headers["OC-Total-Length"] is [var said] && said != $"{total}")
            throw new EosException(Errno.Invalid, $"OC-Total-Length is {said}, the parts have {total} bytes");
        var whole = new PutOptions(total, call.Request.Headers.IfNoneMatch != "*")
        {
            Query = query,
            Replaces = await Preconditions.CheckAsync(call),
        };
        await JoinedFiles.StoreAsync(call, parts, call.Path, whole, sums);
        var file = await call.Client.StatStoredAsync(call.Path, call.Cancel);
        FileHeaders.Write(call.Response, new FileId(file.Id), file.Checksum, file.Attributes.Times.Modified);
        UploadHeaders.Acknowledge(call.Response);
    }

    private static (string Path, string Id, int Count, int Index) Parse(string path)
    {
        var match = PartName().Match(path);
        return match.Success && Number(3) is <= MaxParts and var count && Number(4) < count
            ? (match.Groups[1].Value, match.Groups[2].Value, count, Number(4))
            : throw new EosException(
                Errno.Invalid,
                $"with {Header}, a name is NAME-chunking-ID-COUNT-INDEX, of {MaxParts} parts at most"
            );

        int Number(int group) => int.Parse(match.Groups[group].ValueSpan, CultureInfo.InvariantCulture);
    }

    /// <summary>Makes the directory of the parts, or checks that no other user has made it.</summary>
    /// <returns>Its owner.</returns>
    private static async Task<uint> PrepareAsync(NamespaceCall call, string folder)
    {
        try
        {
            await call.Client.MakeDirectoryAsync(folder, cancel: call.Cancel);
        }
        catch (EosException there) when (there.Why == Errno.Exists)
        {
            // of an earlier part, if the check below holds
        }

        var above = await call.Client.StatStoredAsync(NamespaceCall.ParentOf(folder), call.Cancel);
        return
            await call.Client.InfoAsync(folder, call.Cancel) is DirectoryInformation { Directory.Owner.Uid: var owner }
            && (owner == above.Attributes.Owner.Uid || owner == await call.UidAsync())
            ? owner
            : throw new EosException(Errno.NotPermitted, $"{folder} belongs to another user");
    }

    /// <summary>Parts that stay do not change the answer, which is about the file.</summary>
    private static async Task RemoveAsync(NamespaceCall call, string folder)
    {
        try
        {
            await call.Client.RemoveTreeAsync(folder, cancel: CancellationToken.None);
        }
        catch (EosException stays)
        {
            call.Response.Headers["X-Eos-Warning"] = $"the parts could not be removed: {stays.Why.Text()}";
        }
    }

    [GeneratedRegex(@"^(.*[^/])-chunking-([0-9A-Za-z]{1,64})-([0-9]{1,9})-([0-9]{1,9})\z", RegexOptions.Singleline)]
    private static partial Regex PartName();
}
