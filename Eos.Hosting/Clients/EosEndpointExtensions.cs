using System.Diagnostics.CodeAnalysis;
using Eos.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Eos.Hosting;

/// <summary>Provides an extension method that serves files from ASP.NET Core.</summary>
public static class EosEndpointExtensions
{
    private const string PathParameter = "eosPath";

    /// <summary>
    /// Serves the files under a directory for GET and HEAD, with ranges, ETags and conditional requests. It hides
    /// dot files, versions, unfinished uploads and symbolic links that leave the directory. Visitors can read whatever
    /// the client can, unless you add an authorization policy to the result.
    /// </summary>
    /// <param name="endpoints">The application, or a group of its routes.</param>
    /// <param name="prefix">The URL path of the directory, such as <c>/files</c>.</param>
    /// <param name="root">The absolute path of the directory in Eos.</param>
    /// <param name="clientName">The name of a keyed client, or null for the default client.</param>
    public static IEndpointConventionBuilder MapEosFiles(
        this IEndpointRouteBuilder endpoints,
        [StringSyntax("Route")] string prefix,
        string root,
        string? clientName = null
    )
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(prefix);
        ArgumentNullException.ThrowIfNull(root);
        var services = endpoints.ServiceProvider;
        var client = services.GetEosClient(clientName);
        var files = new FileEndpoint(
            new ServedDirectory(client, root),
            services.GetRequiredService<ILogger<EosClient>>()
        );
        return endpoints.MapMethods(
            $"{prefix.TrimEnd('/')}/{{**{PathParameter}}}",
            [HttpMethods.Get, HttpMethods.Head],
            http => files.ServeAsync(http, http.GetRouteValue(PathParameter) as string ?? "")
        );
    }
}
