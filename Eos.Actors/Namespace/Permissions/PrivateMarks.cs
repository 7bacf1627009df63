using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Marks the private files of older trees, in which every other file follows its directory. The mark is
/// <see cref="PosixRules.Key"/>, and only removes access. A stored mode never marks a file, because that would lock out
/// its readers. Every format has the mark, so a node of the previous release enforces it too.
/// </summary>
internal static class PrivateMarks
{
    public static readonly ImmutableSortedDictionary<string, string> Mark = ImmutableSortedDictionary<
        string,
        string
    >.Empty.Add(PosixRules.Key, PosixRules.Posix);

    /// <summary>Marks a file whose directory would otherwise open it to more users than its own permissions.</summary>
    public static FileRecord Apply(DirectoryRecord directory, FileRecord file) =>
        NeedsMark(directory, file) ? file with { Attributes = file.Attributes.SetItems(Mark) } : file;

    /// <summary>Marks a new file, unless its mode is merely the default of the instance.</summary>
    /// <param name="wanted">The requested mode, or null.</param>
    public static FileRecord OfNew(DirectoryRecord directory, FileRecord file, uint? wanted) =>
        wanted is not null || directory.Attributes.ContainsKey(PosixAcl.DefaultKey) ? Apply(directory, file) : file;

    /// <summary>Marks an upload that creates a private file. The open stores the mark with its plan.</summary>
    public static OpenPlan PlanUpload(DirectoryState s, OpenFile c, FileEntry? existing, Facts facts)
    {
        var (plan, directory) = (c.Plan, s.Self!);
        var hasPermissions =
            (plan.Import ?? plan.Restored) is not null || plan.Headers?.ContainsKey(PosixRules.Key) == true;
        if (hasPermissions || (existing is not null && KeepsMode(directory, existing.File, plan)))
            return plan;

        // An upload with the placeholder is marked when it is published, unless it then gets a replaced file's mode.
        var mode = PosixCreation.FileMode(directory, c.Name, plan.Mode, facts);
        if (mode == PosixCreation.PlaceholderMode)
            return plan;

        var file = PosixCreation.WithAcl(directory, EntryRules.EmptyFile(s, c.Call, plan.File, mode, default, facts));
        var attributes = OfNew(directory, file, plan.Mode).Attributes;
        return attributes.ContainsKey(PosixRules.Key)
            ? plan with
            {
                Headers = plan.Headers?.SetItems(attributes) ?? attributes,
            }
            : plan;
    }

    /// <summary>
    /// Returns the event that sets or removes a file's mark in a <c>chmod</c>, or null if the mark stays as it is. The
    /// requested mode decides, because <c>sys.mask</c> can make every stored mode private.
    /// </summary>
    public static AttributesChanged? AfterChmod(DirectoryRecord directory, FileRecord file, ChangeMode c, Stamp stamp)
    {
        if ((c.SetIds & (SetIds.StaysOpen | SetIds.KeepsMark)) != 0 || MakesExecutable(file.Mode, c.Mode))
            return null;
        if (NeedsMark(directory, file with { Mode = c.Mode }))
            return new(stamp, c.Name, Mark, []);

        // Programs create a file with mode 600 and open it later. Its directory's writers must then keep their access.
        var isOpen = (c.Mode & Modes.AllRead) == Modes.AllRead && !file.Attributes.ContainsKey(PosixAcl.AccessKey);
        return isOpen && file.Attributes.ContainsKey(PosixRules.Key)
            ? new(stamp, c.Name, Mark.Clear(), [PosixRules.Key])
            : null;
    }

    public static bool NeedsMark(DirectoryRecord directory, FileRecord file) =>
        !file.IsLink && !PosixRules.ModeApplies(directory, file) && FileImport.NeedsOwnMode(file.Mode, file.Attributes);

    private static bool KeepsMode(DirectoryRecord directory, FileRecord existing, OpenPlan plan) =>
        plan.Continues
        || plan.Updates is not null
        || plan.Converts is not null
        || PosixRules.ModeApplies(directory, existing);

    /// <summary>Checks for a mount's <c>chmod +x</c>, which arrives as a whole mode such as 711.</summary>
    private static bool MakesExecutable(uint old, uint wanted) =>
        (old & Modes.OthersExecute) == 0 && wanted == (old | Modes.AllExecute);
}
