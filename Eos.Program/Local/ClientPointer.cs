using Eos.Cli;

namespace Eos.Program;

/// <summary>Points the client at the instance of this user, unless the environment or a login names another.</summary>
internal static class ClientPointer
{
    /// <returns>What to say when a command connects: that the instance is stopped, and how to start it.</returns>
    public static Func<GlobalOptions, string?>? Point(Home home)
    {
        if ((Home.Variable("EOS_MGM_URL") ?? Home.Variable("EOS_SOCKET")) is not null || SavedLogin.Exists)
            return null;
        var data = home.CurrentData;
        var nodes = LocalNode.In(data);
        List<string> places = [],
            sockets = [];
        var runs = false;
        foreach (var node in nodes)
        {
            if (node.Status?["remoting"] is { } place and not "-")
                places.Add(place);
            if (File.Exists(node.Of("socket")) && !node.Folder.Contains(','))
                sockets.Add(node.Of("socket"));
            runs = runs || node.Pid is not null;
        }
        // the folder is there as soon as the service starts, and the client waits for its socket
        if (places.Count == 0 || (!runs && Directory.Exists(GlobalOptions.DefaultSocketFolder)))
            return null;

        Environment.SetEnvironmentVariable("EOS_MGM_URL", string.Join(',', places));
        if (Home.Variable("EOS_KEYTAB") is null)
        {
            // when all of these nodes die, the key is used
            if (sockets.Count > 0)
                Environment.SetEnvironmentVariable("EOS_SOCKET", string.Join(',', sockets));
            if (File.Exists(nodes[0].Of("keytab")))
                Environment.SetEnvironmentVariable("EOS_KEYTAB", nodes[0].Of("keytab"));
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
