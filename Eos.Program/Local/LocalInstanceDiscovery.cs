using System.Net.Sockets;
using Eos.Cli;

namespace Eos.Program;

/// <summary>Points the client at the user's local instance, unless the environment or a login overrides it.</summary>
internal static class LocalInstanceDiscovery
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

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
        {
            AwaitNodes(home, isStarting: runs || new LocalNode(data).Pid is not null);
            return null;
        }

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

    /// <summary>Makes the processes that are started later use the awaited socket that responds first.</summary>
    public static async Task KeepFirstSocketAsync(string[] awaited)
    {
        while (true)
        {
            if (Array.Find(awaited, IsListening) is { } first)
            {
                Environment.SetEnvironmentVariable("EOS_SOCKET", first);
                Environment.SetEnvironmentVariable(Connection.AwaitedSocketsVariable, null);
                return;
            }
            await Task.Delay(PollInterval);
        }
    }

    /// <summary>Lets a command that waits for the system service also find a node that the user starts.</summary>
    /// <param name="isStarting">Whether such a node is starting already, so that every command waits.</param>
    private static void AwaitNodes(Home home, bool isStarting)
    {
        if (File.Exists(GlobalOptions.DefaultSocket) || Home.Variable("EOS_KEYTAB") is not null)
            return;

        var sockets = new List<string>();
        foreach (var data in (string[])[home.CurrentData, home.DefaultData])
            if (!data.Contains(','))
                sockets.AddRange([Path.Combine(data, "node1", "socket"), Path.Combine(data, "socket")]);
        Environment.SetEnvironmentVariable(Connection.AwaitedSocketsVariable, string.Join(',', sockets));
        if (isStarting)
            Environment.SetEnvironmentVariable("EOS_SOCKET", GlobalOptions.DefaultSocket);
    }

    private static bool IsListening(string path)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(path));
            return true;
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return false;
        }
    }
}
