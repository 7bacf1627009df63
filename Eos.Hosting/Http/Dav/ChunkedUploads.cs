using System.Collections.Immutable;
using System.Globalization;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>
/// ownCloud's uploads in parts: PUT of `NAME-chunking-ID-COUNT-INDEX`, in any order and to any node. The parts wait
/// as files in a hidden directory, and the request that brings the last one joins them.
/// </summary>
internal static partial class ChunkedUploads
{
    public const string Header = "OC-Chunked";
    public const int MostParts = 10_000;

    /// <param name="query">EOS's keys for the whole file.</param>
    public static async Task PutAsync(NamespaceCall call, ImmutableSortedDictionary<string, string> query)
    {
        var (path, id, count, index) = Parse(call.Path);
        var sums = UploadHeaders.FileSums(call.Request);
        var folder = NamespaceCall.Join(
            NamespaceCall.ParentOf(path),
            HiddenNames.PartsOf(path[(path.LastIndexOf('/') + 1)..])
        );
        await TryMakeAsync(call, folder);
        var size = new PutOptions((ulong?)call.Request.ContentLength);
        await call.Client.PutAsync($"{folder}/{id}-{index}", call.Request.Body, size, cancel: call.Cancel);
        call.Response.StatusCode = StatusCodes.Status201Created;

        var there = await call
            .Client.ListAsync(folder, detailed: true, call.Cancel)
            .ToDictionaryAsync(part => part.Name, part => part.Size);
        var parts = Enumerable.Range(0, count).Select(number => $"{id}-{number}").ToList();
        if (!parts.TrueForAll(there.ContainsKey) || !await TryMakeAsync(call, $"{folder}/{id}-joining"))
            return;

        try
        {
            var total = parts.Aggregate(0ul, (sum, part) => sum + there[part]);
            if (call.Request.Headers["OC-Total-Length"] is [var said] && said != $"{total}")
                throw new EosException(Errno.Invalid, $"OC-Total-Length is {said}, the parts have {total} bytes");
            var whole = new PutOptions(total, call.Request.Headers.IfNoneMatch != "*")
            {
                Query = query,
                Replaces = await Preconditions.CheckAsync(call with { Path = path }),
            };
            await JoinedFiles.StoreAsync(call, parts.ConvertAll(part => $"{folder}/{part}"), path, whole, sums);
        }
        finally
        {
            await call.Client.RemoveTreeAsync(folder, cancel: CancellationToken.None);
        }

        var file = await call.Client.StatStoredAsync(path, call.Cancel);
        FileHeaders.Write(call.Response, new FileId(file.Id), file.Checksum, file.Attributes.Times.Modified);
        UploadHeaders.Acknowledge(call.Response);
    }

    private static (string Path, string Id, int Count, int Index) Parse(string path)
    {
        var match = PartName().Match(path);
        return match.Success && Number(3) is <= MostParts and var count && Number(4) < count
            ? (match.Groups[1].Value, match.Groups[2].Value, count, Number(4))
            : throw new EosException(
                Errno.Invalid,
                $"with {Header}, a name is NAME-chunking-ID-COUNT-INDEX, of {MostParts} parts at most"
            );

        int Number(int group) => int.Parse(match.Groups[group].ValueSpan, CultureInfo.InvariantCulture);
    }

    /// <summary>False: another request has made it.</summary>
    private static async Task<bool> TryMakeAsync(NamespaceCall call, string directory)
    {
        try
        {
            await call.Client.MakeDirectoryAsync(directory, cancel: call.Cancel);
            return true;
        }
        catch (EosException there) when (there.Why == Errno.Exists)
        {
            return false;
        }
    }

    [GeneratedRegex(@"^(.*[^/])-chunking-([0-9A-Za-z]{1,64})-([0-9]{1,9})-([0-9]{1,9})\z", RegexOptions.Singleline)]
    private static partial Regex PartName();
}
