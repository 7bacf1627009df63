using System.Security.Cryptography;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// A target of COPY or MOVE that no single change can replace. It is renamed aside, and removed only when its successor
/// is complete. The name is an ordinary one, so that its owner finds it if the node fails in between. The steps ignore
/// a client that disconnects.
/// </summary>
internal sealed class ReplacedEntry(EosClient client, string path)
{
    /// <summary>The max number of characters of the old name in the new one, which must fit at any encoding.</summary>
    private const int MaxStemLength = 50;

    private string Name => path[(path.LastIndexOf('/') + 1)..];

    private string AsidePath =>
        field ??= NamespaceCall.Join(
            NamespaceCall.ParentOf(path),
            $"{string.Concat(Name.EnumerateRunes().Take(MaxStemLength))}.replaced-"
                + RandomNumberGenerator.GetHexString(8, lowercase: true)
        );

    /// <summary>Frees the name and creates the successor. If that throws, the entry gets its name back.</summary>
    public async Task MakeRoomForAsync(Func<Task> create)
    {
        // A bucket's policy may deny access by name.
        await client.AskAsync<Done>(
            head => new Rename(head, path, AsidePath, Overwrite: false) { NewReaders = NewReaderPolicy.Refuse },
            CancellationToken.None
        );
        try
        {
            await create();
        }
        catch (Exception failure)
        {
            if (!await TryPutBackAsync() && failure is EosException error)
                throw new EosException(error.Why, $"{error.Message}; {Kept.Message}") { Reason = error.Reason };
            throw;
        }
    }

    /// <summary>The error that says where the entry is if its successor is incomplete.</summary>
    public EosException Kept => new(Errno.Exists, $"the former {path} is kept as {AsidePath}");

    /// <summary>Removes the entry. The recycle bin records it at its original path.</summary>
    public async Task RemoveAsync()
    {
        TreeFault? first = null;
        await client.RemoveVisibleTreeAsync(
            AsidePath,
            part => first ??= part.Faults.FirstOrDefault(),
            CancellationToken.None,
            originalName: Name
        );
        if (first is { } fault)
            throw new EosException(fault.Why, $"{fault.Path}: {fault.Text}") { Reason = fault.Reason };
    }

    /// <summary>Returns false if the name is taken, as by an incomplete copy, or if the rename fails.</summary>
    private async Task<bool> TryPutBackAsync()
    {
        try
        {
            await client.RenameAsync(AsidePath, path, overwrite: false, CancellationToken.None);
            return true;
        }
        catch (EosException)
        {
            return false;
        }
    }
}
