using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>map ls|link|unlink</c>, which map one path prefix to another.</summary>
internal static class MapVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("map", "ls", AdminRight.Everybody, f =>
            Rows(
                f.Instance.Section(PathMap.Section)
                    .Select(m => AdminRecord.Empty.Add("source", m.Key).Add("destination", m.Value)),
                f.Instance.Section(PathMap.Section).Select(m => $"{m.Key, -64} => {m.Value}")
            )
        ),
        new("map", "link", AdminRight.Administrator, Link),
        new("map", "unlink", AdminRight.Administrator, f =>
            Change(
                now =>
                    now[PathMap.Section, PathMap.Ended(f.Word(0))] is null
                        ? Instance.Revision.Refuse(Errno.Invalid, $"{f.Word(0)} is not mapped")
                        : Instance.Revision.Remove(PathMap.Section, PathMap.Ended(f.Word(0))),
                $"success: removed mapping '{f.Word(0)}'"
            )
        ),
    ];

    private static AdminVerdict Link(AdminFacts f)
    {
        var source = f.Word(0);
        var destination = f.Word(1);
        if (f.Request.Arguments.Length != 2 || IsInvalidPath(source) || IsInvalidPath(destination))
            return Refuse(
                Errno.Invalid,
                "map link takes two absolute paths without spaces, backslashes, '/./' or '/../'"
            );
        var from = PathMap.Ended(source);
        var to = PathMap.Ended(destination);
        if (from == "/")
            return Refuse(Errno.Invalid, "the root directory can't be mapped");
        return Change(
            now =>
                now[PathMap.Section, from] is { } there && there != to
                    ? Instance.Revision.Refuse(Errno.Exists, $"{from} is already mapped to {there}")
                    : Instance.Revision.Set(PathMap.Section, from, to),
            $"success: added mapping '{source}' => '{destination}'"
        );
    }

    private static bool IsInvalidPath(string path) => !PathMap.IsPlain(path) || EosPath.Parse(path).Refusal is not null;
}
