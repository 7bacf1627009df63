using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <remarks>Entry methods manage links, empty files and the recorded locations of a file.</remarks>
public sealed partial class EosClient
{
    /// <summary>
    /// Creates a symbolic link. If <paramref name="replace"/> is true, it replaces an existing file or link.
    /// </summary>
    public Task LinkAsync(string path, string target, bool replace = false, CancellationToken cancel = default) =>
        NotNull(path).NotNull(target).AskAsync<Done>(head => new MakeLink(head, path, target, replace), cancel);

    /// <summary>Sets the modification time of a file to the current time, or creates an empty file.</summary>
    /// <param name="placed">Whether a new file gets the directory's file layout instead of a plain one.</param>
    public Task TouchAsync(
        string path,
        bool placed = true,
        bool truncate = false,
        CancellationToken cancel = default
    ) => NotNull(path).AskAsync<Done>(head => new TouchFile(head, path, placed, truncate), cancel);

    /// <summary>Moves a file to another directory and leaves a symbolic link under its old name.</summary>
    public Task RenameWithLinkAsync(string path, string directory, CancellationToken cancel = default) =>
        NotNull(path).NotNull(directory).AskAsync<Done>(head => new RenameWithLink(head, path, directory), cancel);

    /// <summary>Records whether a filesystem holds a file, without moving any data.</summary>
    public Task TagAsync(string path, FsId fs, PlaceTag tag, CancellationToken cancel = default) =>
        NotNull(path).AskAsync<Done>(head => new TagPlace(head, path, fs, tag), cancel);
}
