using System.ComponentModel;
using System.Reflection;
using Akka.Actor;

namespace Eos.Api;

/// <summary>The versions of the software that this process runs.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class NodeVersion
{
    public static string Server { get; } = ReadVersion(typeof(NodeVersion).Assembly);

    /// <summary>The assembly name and version of the actor engine.</summary>
    public static string Engine { get; } =
        $"{typeof(ActorSystem).Assembly.GetName().Name} {ReadVersion(typeof(ActorSystem).Assembly)}";

    private static string ReadVersion(Assembly assembly)
    {
        var text = assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion
            ?? assembly.GetName().Version?.ToString()
            ?? "";
        return text.Split('+')[0];
    }
}
