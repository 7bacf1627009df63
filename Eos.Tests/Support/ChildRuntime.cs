using System.Reflection;
using System.Runtime.CompilerServices;

namespace Eos.Tests.Support;

/// <summary>
/// Turns off recompilation in the .NET processes that tests start. They live for seconds, and would spend a third of
/// their processor time on optimizing code that they hardly run again. Chaos runs keep the runtime's defaults.
/// </summary>
internal static class ChildRuntime
{
    [ModuleInitializer]
    public static void Configure()
    {
        if (Assembly.GetEntryAssembly() == typeof(ChildRuntime).Assembly)
            return;

        Environment.SetEnvironmentVariable("DOTNET_TC_CallCounting", "0");
        Environment.SetEnvironmentVariable("DOTNET_TieredPGO", "0");
        Environment.SetEnvironmentVariable("DOTNET_EnableWriteXorExecute", "0");
    }
}
