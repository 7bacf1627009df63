using System.ComponentModel;
using Eos.Instance;

namespace Eos.Operations;

/// <summary>
/// Pure functions that route paths to other instances. The longest routed prefix wins, and clients are redirected to
/// its best endpoint.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PathRoute
{
    /// <summary>Returns the endpoint that serves a path, or null if this instance serves it.</summary>
    public static Endpoint? Find(InstanceState instance, EndpointStandings standings, string path)
    {
        var routes = instance.Section(Endpoint.Section);
        return
            PathMap.Longest(routes.ContainsKey, routes.Count, path) is { } prefix
            && Endpoint.Parse(routes[prefix]) is { IsEmpty: false } endpoints
            ? standings.Best(endpoints)
            : null;
    }
}
