using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>A write wins over a removal by a service.</summary>
internal static class WriterRules
{
    /// <summary>An upload or update of that name has begun, and has not ended.</summary>
    public static bool IsBeingWritten(DirectoryState s, string name) =>
        s.Current.TryGetValue(name, out var open) && s.Opens[open].Plan.Converts is null;

    /// <param name="judged">The open whose bytes the file had when the service chose it; null: no service has.</param>
    public static Refusal? AgainstRemoving(DirectoryState s, string name, FileRecord file, OpenId? judged) =>
        judged is not null && (file.Open != judged || IsBeingWritten(s, name))
            ? new Refusal(Errno.Busy, $"'{name}' is being written")
            : null;
}
