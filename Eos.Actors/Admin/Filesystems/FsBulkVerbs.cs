using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;

namespace Eos.Admin;

/// <summary>Implements <c>fs clone|dropfiles|dropghosts</c>, which act on all files of a filesystem.</summary>
internal static class FsBulkVerbs
{
    public static AdminVerdict Clone(AdminFacts f)
    {
        if (FsVerbs.Find(f) is not { } source)
            return FsVerbs.Unknown(f);
        if (FsVerbs.Find(f, 1) is not { } target)
            return FsVerbs.Unknown(f, 1);
        var from = source.Report.Identity.Id;
        var to = target.Report.Identity.Id;
        return from == to
            ? Refuse(Errno.Invalid, "fs clone takes two different filesystems")
            : Run(facts => new FsCloneOperation(f.Request, from, to, f.Who, facts));
    }

    public static AdminVerdict DropFiles(AdminFacts f) =>
        FsVerbs.Find(f) is { } fs
            ? Run(facts => new FsDropFilesOperation(f.Request, fs.Report.Identity.Id, f.Has("f"), f.Who, facts))
            : FsVerbs.Unknown(f);

    /// <summary>Handles <c>fs dropghosts FS [FXID…]</c>.</summary>
    public static AdminVerdict DropGhosts(AdminFacts f)
    {
        if (FsVerbs.Find(f) is not { } fs)
            return FsVerbs.Unknown(f);
        var only = ImmutableHashSet.CreateBuilder<FileId>();
        foreach (var arg in f.Request.Arguments.Skip(1))
        {
            if (
                !ulong.TryParse(arg, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
                || id == 0
            )
                return Refuse(Errno.Invalid, $"'{arg}' is not a valid fxid");
            only.Add(new FileId(id));
        }
        return Run(facts => new FsDropGhostsOperation(
            f.Request,
            fs.Report.Identity.Id,
            only.ToImmutable(),
            f.Who,
            facts
        ));
    }
}
