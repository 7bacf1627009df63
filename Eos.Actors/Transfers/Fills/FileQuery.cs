using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Asks a directory for the current record of a file, on behalf of a filesystem.</summary>
internal static class FileQuery
{
    /// <param name="updates">The updates whose outcome is wanted too.</param>
    public static FstProtocol.WhoOwns For(
        IFilesystemGate gate,
        DirectoryId directory,
        FileId file,
        params IEnumerable<OpenId> updates
    ) =>
        new(
            directory,
            OpSource.Fresh().Next(),
            gate.Id,
            [.. updates.Select(open => new FstProtocol.Held(file, open) { IsUpdate = true })]
        )
        {
            File = file,
        };

    /// <summary>Returns null if the directory does not respond.</summary>
    public static async Task<FstProtocol.Owned?> AskAsync(IFilesystemGate gate, FstProtocol.WhoOwns query)
    {
        try
        {
            return await gate.AskDirectoryAsync(query);
        }
        catch (EosException silent) when (silent.Why == Errno.TryAgain)
        {
            return null;
        }
    }

    /// <inheritdoc cref="AskAsync(IFilesystemGate, FstProtocol.WhoOwns)"/>
    public static Task<FstProtocol.Owned?> AskAsync(IFilesystemGate gate, Capability read) =>
        AskAsync(gate, For(gate, read.Directory, read.File));
}
