// Below a proxy's prefix, the address can lack its last slash. Relative addresses would then leave the prefix.
if (!location.pathname.endsWith("/")) {
	const base = document.createElement("base");
	base.href = `${location.origin}${location.pathname}/`;
	document.head.append(base);
}

// A page whose script cannot be loaded must not stay as it is.
addEventListener("load", () => {
	if (!window.isRefreshing) setTimeout(() => location.reload(), 10000);
});
