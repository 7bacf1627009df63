using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>A write wins over what a service does to its file.</summary>
internal static class WriterRules
{
    /// <summary>The open of that name, unless it updates a file that has the name no more: that can't commit.</summary>
    public static OpenRecord? FindOpen(DirectoryState s, string name)
    {
        if (!s.Current.TryGetValue(name, out var id))
            return null;
        var open = s.Opens[id];
        return open.Plan.Updates is null || (s.Entries.Find(name) as FileEntry)?.File.Id == open.File ? open : null;
    }

    /// <summary>An upload or update of that name has begun, and has not ended.</summary>
    public static bool IsBeingWritten(DirectoryState s, string name) => FindOpen(s, name) is { Plan.Converts: null };

    /// <param name="judged">The open whose bytes the file had when the service chose it; null: no service has.</param>
    public static Refusal? ValidateRemoving(DirectoryState s, string name, FileRecord file, OpenId? judged) =>
        judged is not null && (file.Open != judged || IsBeingWritten(s, name))
            ? new Refusal(Errno.Busy, $"'{name}' is being written")
            : null;
}
