using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Namespace;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Handles ownCloud chunked uploads: PUTs of <c>NAME-chunking-ID-COUNT-INDEX</c>, in any order and to any node. Parts
/// are stored in a hidden directory, and the request with the last part joins them. The desktop client uses
/// <see cref="NextcloudUploads"/> instead.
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
        UploadHeaders.FileSums(call.Request); // A malformed checksum fails the first part already.
        var upload = await BeginAsync(call, path, id);
        var owner = await RequireOwnerAsync(call, upload);
        var size = new PutOptions((ulong?)call.Request.ContentLength);
        await call.Client.PutAsync($"{upload.Folder}/{index}", call.Request.Body, size, cancel: call.Cancel);
        call.Response.StatusCode = StatusCodes.Status201Created;

        var parts = (await ReadPartsAsync(upload, owner, call.Cancel)).FindAll(one => one.Number < count);
        if (parts.Count < count)
            return;

        var whole = call with { Path = await UnicodeNames.ResolveAsync(call, path) };
        await new StoredChunks(upload, [.. parts.Select(one => one.Part)]).PutAsync(whole, query);
    }

    /// <summary>Creates the directory <c>.sys.a#.NAME.ID</c> for the parts, unless it exists.</summary>
    public static async Task<PartsFolder> CreateFolderAsync(NamespaceCall call, string parent, string name, string id)
    {
        var above = await call.Client.StatStoredAsync(parent, call.Cancel);
        var at = new KeyAddress(parent, new DirectoryId(above.Id), name) { Upload = id, UploadOf = name };
        return above.Kind == EntryKind.Directory
            ? await PartsFolder.BeginAsync(call.Client, at, call.Cancel)
            : throw new EosException(Errno.NotADirectory, $"{parent}: is not a directory");
    }

    /// <summary>Returns the owner of an upload's directory, and fails if that is another uploader.</summary>
    public static async Task<uint> RequireOwnerAsync(NamespaceCall call, PartsFolder upload)
    {
        var owner = await OwnerOfAsync(upload.Folder);
        var ownerOfParent = await OwnerOfAsync(upload.At.Bucket);
        return owner == ownerOfParent || owner == await call.UidAsync()
            ? owner
            : throw new EosException(Errno.NotPermitted, $"{upload.Folder} belongs to another user");

        async Task<uint> OwnerOfAsync(string path) =>
            (await call.Client.StatStoredAsync(path, call.Cancel)).Attributes.Owner.Uid;
    }

    /// <summary>Returns the parts in the order of their numbers, without those that other users have added.</summary>
    public static async Task<List<(int Number, FileSnapshot Part)>> ReadPartsAsync(
        PartsFolder upload,
        uint owner,
        CancellationToken cancel
    ) =>
        [
            .. (await upload.ListPartsAsync("", MaxParts, cancel))
                .Where(one => one.Part.File.Owner.Uid == owner)
                .DistinctBy(one => one.Number)
                .OrderBy(one => one.Number),
        ];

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

    private static async Task<PartsFolder> BeginAsync(NamespaceCall call, string path, string id)
    {
        var (parent, name) = (NamespaceCall.ParentOf(path), path[(path.LastIndexOf('/') + 1)..]);
        if (call.Alias is { IsFile: true }) // Nothing can be created beside a file that is shared on its own.
            parent = await DavTopFolder.FindHomeAsync(call) ?? parent;
        if (Encoding.UTF8.GetByteCount(HiddenNames.PartsOf(name, id)) > EosPath.MaxName)
            name = MirrorKeys.Digest(name);
        return await CreateFolderAsync(call, parent, name, id);
    }

    [GeneratedRegex(@"^(.*[^/])-chunking-([0-9A-Za-z]{1,64})-([0-9]{1,9})-([0-9]{1,9})\z", RegexOptions.Singleline)]
    private static partial Regex PartName();
}
