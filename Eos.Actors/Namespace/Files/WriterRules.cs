using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Gives client writes priority over background services that act on the same file.</summary>
internal static class WriterRules
{
    /// <summary>Returns the name's current open, or null if none or if the file it updates has moved.</summary>
    public static OpenRecord? FindOpen(DirectoryState s, string name)
    {
        if (!s.Current.TryGetValue(name, out var id))
            return null;
        var open = s.Opens[id];
        return open.Plan.Updates is null || (s.Entries.Find(name) as FileEntry)?.File.Id == open.File ? open : null;
    }

    /// <summary>Checks whether an upload or update of the name is in progress.</summary>
    public static bool IsBeingWritten(DirectoryState s, string name) => FindOpen(s, name) is { Plan.Converts: null };

    /// <param name="judged">The file's open id when a service selected it, or null if no service did.</param>
    public static Refusal? ValidateRemoving(DirectoryState s, string name, FileRecord file, OpenId? judged) =>
        judged is not null && (file.Open != judged || IsBeingWritten(s, name))
            ? new Refusal(Errno.Busy, $"'{name}' is being written")
            : null;
}
