using Eos.Api;
using Eos.Client;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Creates and finds the hidden directories of one user's <see cref="NextcloudUploads"/>. Each is at the top of the
/// home, team or share that its file is for, whose quota it uses, and where a request without a destination finds it.
/// </summary>
/// <remarks>The name is <c>.sys.a#.chunks-UID-UPLOAD.TARGET</c>, with digests of the upload's id and target.</remarks>
/// <param name="destination">The URL path of the file, or null if the request does not name it.</param>
internal sealed class ChunkFolders(NamespaceCall call, uint uid, string? destination)
{
    private string Stem => $"chunks-{uid}-";

    public static async Task<ChunkFolders> OfCallerAsync(NamespaceCall call, string? destination) =>
        await call.UidAsync() is not VirtualIdentity.NobodyId and var uid
            ? new(call, uid, destination)
            : throw new EosException(Errno.AccessDenied, "log in first");

    /// <summary>Returns an upload's directory, or null if it has none.</summary>
    public async Task<PartsFolder?> FindAsync(string upload)
    {
        var name = NameOf(upload);
        await foreach (var parent in AllParentsAsync().Distinct())
        {
            if ((await ListAsync(parent)).Find(folder => folder.At.UploadOf == name) is { } found)
                return found;
        }

        return null;
    }

    /// <summary>Creates an upload's directory, and removes the device's earlier ones for the file.</summary>
    /// <param name="device">A text that tells the user's devices apart.</param>
    public async Task BeginAsync(string upload, string device)
    {
        var target = MirrorKeys.Digest($"{device} {destination ?? upload}");
        var denial = new EosException(Errno.NotPermitted, "you have no folder in which to store the chunks");
        await foreach (var parent in OwnParentsAsync().Distinct())
        {
            foreach (var earlier in (await ListAsync(parent)).Where(folder => folder.At.Upload == target))
                await earlier.DropAsync();
            try
            {
                await ChunkedUploads.CreateFolderAsync(call, parent, NameOf(upload), target);
                return;
            }
            catch (EosException error) when (IsDenial(error))
            {
                denial = error; // The user may still be allowed to write further down.
            }
        }

        throw denial;
    }

    private static bool IsDenial(EosException error) => error.Why is Errno.AccessDenied or Errno.NotPermitted;

    private string NameOf(string upload) => Stem + MirrorKeys.Digest(upload);

    /// <summary>Returns the directories that may take the chunks for the destination, the best one first.</summary>
    private async IAsyncEnumerable<string> OwnParentsAsync()
    {
        if (destination is not null && await DavTopFolder.FindItemAsync(call, destination) is { IsFile: false } item)
            yield return item.Path;
        if (await DavTopFolder.FindHomeAsync(call) is { } home)
            yield return home;
    }

    private async IAsyncEnumerable<string> AllParentsAsync()
    {
        await foreach (var parent in OwnParentsAsync())
            yield return parent;
        if (destination is not null)
            yield break;

        foreach (var item in (await DavTopFolder.ReadAsync(call, "")).Items.Where(item => !item.IsFile))
            yield return item.Path;
    }

    /// <summary>Lists the user's uploads in a directory. One that is closed to the user has none.</summary>
    private async Task<List<PartsFolder>> ListAsync(string parent)
    {
        var prefix = HiddenNames.Atomic + Stem;
        try
        {
            var page = await call.Client.AskAsync<Listing>(head => new List(head, parent, prefix, false), call.Cancel);
            var names = page
                .Entries.TakeWhile(entry => entry.Name.StartsWith(prefix, StringComparison.Ordinal))
                .Where(entry => entry.Kind == EntryKind.Directory)
                .Select(entry => entry.Name)
                .ToList();
            if (names.Count == 0)
                return [];

            var id = new DirectoryId((await call.Client.StatStoredAsync(parent, call.Cancel)).Id);
            return [.. names.Select(name => Parse(parent, id, name)).OfType<PartsFolder>()];
        }
        catch (EosException error) when (IsDenial(error))
        {
            return [];
        }
    }

    private PartsFolder? Parse(string parent, DirectoryId id, string name) =>
        name[HiddenNames.Atomic.Length..].Split('.') is [var upload, var target]
            ? new(
                call.Client,
                new KeyAddress(parent, id, "") { Upload = target, UploadOf = upload },
                NamespaceCall.Join(parent, name)
            )
            : null;
}
