using Eos.Cli;

namespace Eos.Program;

/// <summary>Points the client at the user's local instance, unless the environment or a login overrides it.</summary>
internal static class LocalInstanceDiscovery
{
    /// <returns>A function that gives a hint on how to start the instance if it is stopped, or null.</returns>
    public static Func<GlobalOptions, string?>? ConfigureClient(Home home)
    {
        if ((Home.Variable("EOS_MGM_URL") ?? Home.Variable("EOS_SOCKET")) is not null || SavedLogin.Exists)
            return null;
        var data = home.CurrentData;
        var nodes = LocalNode.FindAll(data);
        List<string> places = [],
            sockets = [];
        var runs = false;
        foreach (var node in nodes)
        {
            if (node.Status?["remoting"] is { } place and not "-")
                places.Add(place);
            if (File.Exists(node.PathOf("socket")) && !node.Folder.Contains(','))
                sockets.Add(node.PathOf("socket"));
            runs = runs || node.Pid is not null;
        }
        // The socket directory exists as soon as the system service starts, and the client waits for its socket.
        if (places.Count == 0 || (!runs && Directory.Exists(GlobalOptions.DefaultSocketFolder)))
            return null;

        Environment.SetEnvironmentVariable("EOS_MGM_URL", string.Join(',', places));
        if (Home.Variable("EOS_KEYTAB") is null)
        {
            // The key is the fallback if all nodes with a socket exit.
            if (sockets.Count > 0)
                Environment.SetEnvironmentVariable("EOS_SOCKET", string.Join(',', sockets));
            if (File.Exists(nodes[0].PathOf("keytab")))
                Environment.SetEnvironmentVariable("EOS_KEYTAB", nodes[0].PathOf("keytab"));
        }
        var start =
            nodes[0].Folder == data ? $"server --data {data}"
            : data == home.DefaultData ? "up"
            : $"up --data {data}";
        return options =>
            !runs && options.Endpoints.SequenceEqual(places)
                ? $"the instance in {data} is stopped: start it with '{home.Command} {start}'"
                : null;
    }
}
