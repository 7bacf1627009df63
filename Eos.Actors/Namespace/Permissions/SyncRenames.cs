using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Recognizes a private file that was renamed and changed on a laptop. The client deletes it and uploads a new file, in
/// either order and with nothing that connects the two. So every upload that may be the renamed file becomes private:
/// one by the same user, to the same directory, with the same extension, and near the time of the deletion.
/// </summary>
internal static class SyncRenames
{
    /// <summary>The max time between the deletion and the upload.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(5);

    /// <summary>Returns the name under which <see cref="SaveSteps"/> has the deletion of a file of this type.</summary>
    public static string PatternOf(string name) => $"*{Path.GetExtension(name).ToLowerInvariant()}";

    /// <summary>Returns the deleted private file that a new file may be, or null.</summary>
    public static FileRecord? FindOriginal(DirectoryState s, string name, uint uid, Instant now) =>
        !s.Saves.Vacated.IsEmpty
        && EntryRoles.OfName(name).IsListed()
        && s.Saves.Find(PatternOf(name), uid, now) is { } step
        && now - step.Stamp.At <= Window
            ? step.File
            : null;

    /// <summary>Checks whether a stored file may be the one that its owner is deleting under another name.</summary>
    public static bool MayBeRenamed(FileEntry file, string deleted, uint uid, Instant now) =>
        file.Name != deleted
        && file.File.Owner.Uid == uid
        && now - file.File.Times.Born <= Window
        && EntryRoles.OfName(file.Name).IsListed()
        && PatternOf(file.Name) == PatternOf(deleted);
}
