using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>route ls|link|unlink</c>, which route path prefixes to other instances.</summary>
internal static class RouteVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("route", "ls", AdminRight.Everybody, List),
        new("route", "link", AdminRight.Administrator, Link),
        new("route", "unlink", AdminRight.Administrator, f =>
            Change(
                now =>
                    now[Endpoint.Section, PathMap.Ended(f.Word(0))] is null
                        ? Revision.Refuse(Errno.NoEntry, $"there is no route for {f.Word(0)}")
                        : Revision.Remove(Endpoint.Section, PathMap.Ended(f.Word(0))),
                $"success: removed route '{PathMap.Ended(f.Word(0))}'"
            )
        ),
    ];

    private static AdminVerdict List(AdminFacts f)
    {
        var routes = f
            .Instance.Section(Endpoint.Section)
            .Where(r => f.Request.Arguments.IsEmpty || r.Key == PathMap.Ended(f.Word(0)))
            .ToList();
        return routes.Count == 0 && !f.Request.Arguments.IsEmpty
            ? Refuse(Errno.NoEntry, $"there is no route for {f.Word(0)}")
            : Rows(
                routes.Select(r => AdminRecord.Empty.Add("path", r.Key).Add("endpoints", Marked(r.Value))),
                routes.Select(r => $"{r.Key} => {Marked(r.Value)}")
            );

        string Marked(string endpoints) => string.Join(',', Endpoint.Parse(endpoints).Select(f.Endpoints.Marked));
    }

    private static AdminVerdict Link(AdminFacts f)
    {
        var path = PathMap.Ended(f.Word(0));
        var endpoints = Endpoint.Parse(f.Word(1));
        if (f.Request.Arguments.Length != 2 || !PathMap.IsPlain(path))
            return Refuse(
                Errno.Invalid,
                "route link takes an absolute path without spaces, backslashes, '/./' or '/../', and a list of endpoints"
            );
        if (endpoints.IsEmpty)
            return Refuse(Errno.Invalid, $"'{f.Word(1)}' is not a comma-separated list of host[:port[:http-port]]");
        if ($"/eos/{f.Settings.Instance}/".StartsWith(path, StringComparison.Ordinal))
            return Refuse(
                Errno.Invalid,
                $"{path} contains this instance's own directory and can't be routed elsewhere"
            );
        return Change(
            now =>
                now[Endpoint.Section, path] is { } there && there != string.Join(',', endpoints)
                    ? Revision.Refuse(Errno.Exists, $"{path} is already routed to {there}")
                    : Revision.Set(Endpoint.Section, path, string.Join(',', endpoints)),
            $"success: routed '{path}' to {string.Join(',', endpoints)}"
        );
    }
}
